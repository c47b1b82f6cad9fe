import { abortedBy, Retries, SILENCE_MS } from "./attempts.ts";
import { Failure, unanswered } from "./core/failure.ts";
import { pathSegment } from "./core/path-segment.ts";
import { HttpRecord } from "./core/http-record.ts";
import { endOffsetsOf, PagePosition, type RecordPageAnswer } from "./core/page-position.ts";
import { cursorIn, startQueryOf, timeQueryOf } from "./read-options.ts";
import type { GatewayConnection, GatewayQuery } from "./gateway-connection.ts";
import type { HttpReplayOptions } from "./http-types.ts";

/** The gateway ends such a page at 1 MiB. Each request costs as much as hundreds of records. */
const LONG_PAGE_RECORDS = 10_000;

/**
 * A replay that does not follow. It reads pages, because a proxy that buffers a stream keeps its
 * last records for ever. It fixes its end before its first record, so a loop that is slower than
 * the topic's writers ends too.
 */
export class PagedReplay {
  readonly #gateway: GatewayConnection;
  readonly #options: HttpReplayOptions;
  readonly #path: string;
  #position: { readonly cursor: string | undefined };
  #starting: Promise<string> | undefined;
  /** A proxy refuses the end's cursor if it makes the URL too long. */
  #sendsEnd: boolean;

  constructor(gateway: GatewayConnection, options: HttpReplayOptions) {
    this.#gateway = gateway;
    this.#options = options;
    this.#path = `/topics/${pathSegment("topic", options.topic)}/records`;
    this.#position = { cursor: cursorIn(options.from) };
    this.#sendsEnd = options.to === undefined;
  }

  get cursor(): string | undefined {
    return this.#position.cursor;
  }

  start(): Promise<string> {
    return (this.#starting ??= this.#findStart().finally(() => (this.#starting = undefined)));
  }

  async *records(): AsyncGenerator<HttpRecord, void, void> {
    const { topic, from, signal } = this.#options;
    await this.#starting;
    const { cursor: end } = await this.#lookUp({ from: "latest" });
    const start = this.cursor ?? (from === "latest" ? end : undefined);
    const endOf = endOffsetsOf(end, start);
    for (let place = startQueryOf(start === undefined ? from : { cursor: start }); ;) {
      const page = await this.#nextPage(place, end);
      const position = new PagePosition(page, endOf);
      this.#position = position;
      for (const record of position.records) {
        if (signal?.aborted) throw abortedBy(signal);
        position.pass(record);
        yield new HttpRecord(topic, record);
      }
      position.passAll();
      if (position.isLast) return;
      place = { cursor: page.cursor };
    }
  }

  async #findStart(): Promise<string> {
    if (this.cursor !== undefined) return this.cursor;
    const page = await this.#lookUp(startQueryOf(this.#options.from));
    const { cursor } = new PagePosition(page, () => Infinity);
    // The loop may have begun meanwhile, and must not be set back.
    if (this.cursor === undefined) this.#position = { cursor };
    return this.cursor ?? cursor;
  }

  /** The smallest page at a place, for its cursor. */
  #lookUp(place: GatewayQuery): Promise<RecordPageAnswer> {
    const { signal } = this.#options;
    const request = { path: this.#path, query: { ...place, max: 1 }, signal };
    return this.#gateway.call<RecordPageAnswer>(request, "cursor");
  }

  /**
   * The search for a rare key can take as long as the gateway allows a page. So `timeoutMs` does not
   * limit the page, but the outage that begins with its first failure.
   */
  async #nextPage(place: GatewayQuery, end: string): Promise<RecordPageAnswer> {
    const { key, to, signal } = this.#options;
    let retries: Retries | undefined;
    while (!signal?.aborted) {
      const query = {
        key,
        format: "text",
        ...place,
        max: LONG_PAGE_RECORDS,
        to: this.#sendsEnd ? end : to && timeQueryOf(to),
      };
      const request = { path: this.#path, query, signal };
      const answer = await this.#gateway.ask<RecordPageAnswer>(request, "cursor", SILENCE_MS);
      const page = answer instanceof Failure ? answer : unlessStuck(answer, place);
      if (!(page instanceof Failure)) return page;
      if (signal?.aborted) break;
      if (this.#sendsEnd && ["INVALID_REQUEST", "INVALID_CONFIG"].includes(page.error.code)) {
        this.#sendsEnd = false;
        continue;
      }
      retries ??= new Retries(this.#gateway.timeoutMs, signal);
      if (!(await retries.pause(page))) throw page.error;
    }
    throw abortedBy(signal);
  }
}

/** A gateway whose brokers have gone silent answers with an empty page when its time is up. */
function unlessStuck(page: RecordPageAnswer, place: GatewayQuery): RecordPageAnswer | Failure {
  if (!page.hasMore || page.cursor !== place["cursor"]) return page;
  return unanswered("REQUEST_TIMED_OUT", "the gateway gets no records: are the brokers running?");
}
