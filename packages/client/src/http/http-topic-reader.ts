import { present } from "@stratalog/base";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { abortedBy, HttpAttempt, Retries, SILENCE_MS } from "./attempts.ts";
import { Failure, answeredFailure, unanswered } from "./core/failure.ts";
import { HttpRecord, type RecordAnswer } from "./core/http-record.ts";
import {
  type GatewayConnection,
  type GatewayQuery,
  parsedOrNothing,
} from "./gateway-connection.ts";

/** What to follow. */
export interface FollowSubject {
  readonly topic: string;
  readonly path: string;
  readonly key: string | undefined;
  /** The parameter that says where to start. Once there is a cursor, that replaces it. */
  readonly start: GatewayQuery & { readonly cursor?: string };
  readonly signal: AbortSignal | undefined;
}

/** How a connection has ended. */
interface ConnectionEnd {
  readonly failure: Failure;
  /**
   * "refused": nothing arrived. "opened": only what every connection begins with. "working": a
   * record or a heartbeat too.
   */
  readonly reached: "refused" | "opened" | "working";
}

/** Follows a topic or an entity through server-sent events, over one connection after another. */
export class HttpTopicReader {
  cursor: string | undefined;
  readonly #gateway: GatewayConnection;
  readonly #subject: FollowSubject;
  #starting: Promise<string> | undefined;
  /** Until the first event, a wrong address must be an error. After it, every outage is outlasted. */
  #outageLimitMs: number;

  constructor(gateway: GatewayConnection, subject: FollowSubject) {
    this.#gateway = gateway;
    this.#subject = subject;
    this.#outageLimitMs = gateway.timeoutMs;
    this.cursor = subject.start.cursor;
  }

  start(): Promise<string> {
    return (this.#starting ??= this.#findStart().finally(() => (this.#starting = undefined)));
  }

  /** `itemOf` gets each record, and once `undefined` when the read has caught up. */
  async *items<Item>(
    itemOf: (record: HttpRecord | undefined) => Item | undefined,
  ): AsyncGenerator<Item, void, void> {
    const { topic, signal } = this.#subject;
    let wasCaughtUp = false;
    await this.#starting;
    for await (const { event, id, data } of this.#events()) {
      if (signal?.aborted) throw abortedBy(signal);
      let item: Item | undefined;
      if (event === undefined) {
        item = itemOf(new HttpRecord(topic, JSON.parse(data) as RecordAnswer));
      } else if (event === "caughtUp" && !wasCaughtUp) {
        item = itemOf(undefined);
        wasCaughtUp = true;
      }
      this.cursor = id ?? this.cursor;
      if (item !== undefined) yield item;
    }
  }

  async #findStart(): Promise<string> {
    if (this.cursor === undefined) {
      // The gateway begins each stream with its cursor.
      for await (const { id } of this.#events()) {
        this.cursor ??= id;
        break;
      }
    }
    return present(this.cursor, "a stream begins with a cursor");
  }

  /** The events of one connection after another, each of which begins at the cursor. */
  async *#events(): AsyncGenerator<EventSourceMessage, never> {
    const { signal } = this.#subject;
    let retries = new Retries(this.#outageLimitMs, signal);
    while (!signal?.aborted) {
      const limitMs = this.#outageLimitMs;
      const { failure, reached } = yield* this.#connection(retries.leftMs);
      if (signal?.aborted) break;
      // The pauses keep growing while each stream fails right after it has opened.
      if (reached === "working" || limitMs !== this.#outageLimitMs) {
        retries = new Retries(this.#outageLimitMs, signal);
      }
      if (!(await retries.pause(failure))) throw failure.error;
    }
    throw abortedBy(signal);
  }

  async *#connection(leftMs: number): AsyncGenerator<EventSourceMessage, ConnectionEnd> {
    const { path, key, start, signal } = this.#subject;
    const attempt = new HttpAttempt(signal);
    let reached: ConnectionEnd["reached"] = "refused";
    const endWith = (failure: Failure): ConnectionEnd => ({ failure, reached });
    try {
      const place = this.cursor === undefined ? start : { cursor: this.cursor };
      const query = { key, format: "text", ...place };
      const opening = this.#gateway.open({ path, query, signal }, attempt);
      const body = await attempt.within(Math.min(leftMs, SILENCE_MS), opening);
      if (body instanceof Failure) return endWith(body);
      const events: EventSourceMessage[] = [];
      const parser = createParser({
        onEvent: (event) => events.push(event),
        onComment: () => (reached = "working"),
      });
      const decoder = new TextDecoder();
      for (;;) {
        const chunk = await attempt.within(SILENCE_MS, body.read());
        if (chunk instanceof Failure) return endWith(chunk);
        if (chunk.done)
          return endWith(unanswered("BROKER_NOT_AVAILABLE", "the gateway ended the stream"));
        parser.feed(decoder.decode(chunk.value, { stream: true }));
        for (const event of events.splice(0)) {
          if (event.event === "problem")
            return endWith(answeredFailure(502, parsedOrNothing(event.data)));
          if (reached === "refused") reached = "opened";
          else if (event.event !== "caughtUp") reached = "working";
          this.#outageLimitMs = Infinity;
          yield event;
        }
      }
    } finally {
      attempt.end();
    }
  }
}
