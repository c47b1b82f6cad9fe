// Replays use the stream and not pages, because only the stream has a cursor for each record.
import { present } from "@stratalog/base";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { type OptionKind, signal as aSignal } from "../core/options/option-kind.ts";
import { abortedBy, HttpAttempt, Retries, SILENCE_MS } from "./attempts.ts";
import { dateAsMs } from "./core/batch-line.ts";
import { Failure, answeredFailure, unanswered } from "./core/failure.ts";
import { HttpRecord, type RecordAnswer } from "./core/http-record.ts";
import { pathSegment, textMatching } from "./core/strict-options.ts";
import { type GatewayConnection, parsedOrNothing } from "./gateway-connection.ts";
import type { HttpReader, HttpReplayOptions } from "./http-types.ts";

const START: OptionKind = {
  allowed: '"earliest", "latest", { cursor } with a cursor, or { timestamp }',
  accepts(from) {
    if (typeof from !== "object" || from === null) return from === "earliest" || from === "latest";
    if (Object.keys(from).length !== 1) return false;
    if ("cursor" in from) return typeof from.cursor === "string" && from.cursor !== "";
    const timeMs = "timestamp" in from ? dateAsMs(from.timestamp) : undefined;
    return typeof timeMs === "number" && timeMs >= 0 && timeMs <= 8.64e15;
  },
};

/** A key that goes into a query. */
export const TEXT_KEY = textMatching(/[^]/, "a string that is not empty");
export const FOLLOW_OPTIONS = { key: TEXT_KEY, from: START, signal: aSignal };

/** Reads a topic. `itemOf` gets each record, and once `undefined` when the read has caught up. */
export function readTopic<Item>(
  gateway: GatewayConnection,
  options: HttpReplayOptions,
  itemOf: (record: HttpRecord | undefined) => Item | undefined,
): HttpReader<Item> {
  const reader = new HttpTopicReader(gateway, options);
  return Object.defineProperties(reader.items(itemOf), {
    cursor: { get: () => reader.cursor },
    start: { value: () => reader.start() },
  }) as HttpReader<Item>;
}

class HttpTopicReader {
  cursor: string | undefined;
  readonly #gateway: GatewayConnection;
  readonly #options: HttpReplayOptions;
  readonly #path: string;
  #starting: Promise<string> | undefined;
  #hasStarted = false;

  constructor(gateway: GatewayConnection, options: HttpReplayOptions) {
    const { topic, from } = options;
    this.#gateway = gateway;
    this.#options = options;
    this.#path = `/topics/${pathSegment("topic", topic)}/records`;
    if (typeof from === "object" && "cursor" in from) this.cursor = from.cursor;
  }

  start(): Promise<string> {
    return (this.#starting ??= this.#findStart().finally(() => (this.#starting = undefined)));
  }

  async *items<Item>(itemOf: (record: HttpRecord | undefined) => Item | undefined) {
    const { topic, follow, signal } = this.#options;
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
      if (wasCaughtUp && follow !== true) return;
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
    const { follow, signal } = this.#options;
    const newRetries = () =>
      new Retries(follow && this.#hasStarted ? Infinity : this.#gateway.timeoutMs, signal);
    let retries: Retries | undefined = newRetries();
    while (!signal?.aborted) {
      const hadStarted = this.#hasStarted;
      const failure = yield* this.#connection(retries.leftMs, () => (retries = undefined));
      if (signal?.aborted) break;
      if (retries === undefined || hadStarted !== this.#hasStarted) retries = newRetries();
      if (!(await retries.pause(failure))) throw failure.error;
    }
    throw abortedBy(signal);
  }

  /** The first cursor is no progress, because a stream may fail right after it again and again. */
  async *#connection(
    leftMs: number,
    onProgress: () => void,
  ): AsyncGenerator<EventSourceMessage, Failure> {
    const { key, signal } = this.#options;
    const attempt = new HttpAttempt(signal);
    try {
      const query = { key, format: "text", ...this.#position() };
      const opening = this.#gateway.open({ path: this.#path, query, signal }, attempt);
      const body = await attempt.within(Math.min(leftMs, SILENCE_MS), opening);
      if (body instanceof Failure) return body;
      const events: EventSourceMessage[] = [];
      const parser = createParser({
        onEvent: (event) => events.push(event),
        onComment: onProgress,
      });
      const decoder = new TextDecoder();
      for (let isFirst = true; ; ) {
        const chunk = await attempt.within(SILENCE_MS, body.read());
        if (chunk instanceof Failure) return chunk;
        if (chunk.done) return unanswered("BROKER_NOT_AVAILABLE", "the gateway ended the stream");
        parser.feed(decoder.decode(chunk.value, { stream: true }));
        for (const event of events.splice(0)) {
          if (event.event === "problem") return answeredFailure(502, parsedOrNothing(event.data));
          if (!isFirst && event.event !== "caughtUp") onProgress();
          isFirst = false;
          this.#hasStarted = true;
          yield event;
        }
      }
    } finally {
      attempt.end();
    }
  }

  #position(): { readonly cursor: string } | { readonly from: string } {
    const { from = "earliest" } = this.#options;
    if (this.cursor !== undefined) return { cursor: this.cursor };
    if (typeof from === "string") return { from };
    return "cursor" in from ? from : { from: new Date(from.timestamp).toISOString() };
  }
}
