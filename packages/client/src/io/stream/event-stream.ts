import { CodedError, present } from "@stratalog/base";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import { json, type Serde, string } from "../../core/serde.ts";
import type { Cluster } from "../cluster.ts";
import { Producer } from "../producer/producer.ts";
import { PRODUCER_OPTIONS } from "../producer/producer-options.ts";
import type { WaitOptions } from "../producer/producer-requests.ts";
import { Scope } from "../scope.ts";
import { closeChecked } from "../shutdown.ts";
import { takeOptions } from "../take-options.ts";
import { appendOf } from "./append-request.ts";
import { follow } from "./follow.ts";
import { readKey, streamKey } from "./read-key.ts";
import { APPEND_OPTIONS, FOLLOW_OPTIONS, READ_OPTIONS, UPDATE_OPTIONS } from "./stream-options.ts";
import type * as Stream from "./stream-types.ts";
import { Updates } from "./updates.ts";

/**
 * A topic as an event store: each key is an entity with a stream of events and a revision. Made by
 * `Stratalog.stream`.
 */
export class EventStream<Event = unknown> implements AsyncDisposable {
  /** Name of the topic. */
  readonly topic: string;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #serdes: { readonly key: Serde<string>; readonly value: Serde<Event> };
  readonly #producer: Producer<Uint8Array, Event | null>;
  readonly #updates: Updates<Event>;

  /** @internal Use `Stratalog.stream`. */
  constructor(cluster: Cluster, options: Stream.StreamOptions<Event>) {
    const { environment } = cluster;
    const { value = json<Event>() } = options;
    const sending = takeOptions(PRODUCER_OPTIONS, options.producer ?? {}, environment.logger);
    this.topic = options.topic;
    this.#cluster = cluster;
    this.#scope = new Scope("stream", environment.timers, cluster.scope);
    this.#serdes = { key: string, value };
    this.#producer = new Producer(cluster, {
      ...sending,
      // Retries rely on idempotence, so a JavaScript caller cannot turn it off.
      idempotent: true,
      // The producer writes null as a tombstone, and does not pass it to the serde.
      value: value as Serde<Event | null>,
    });
    this.#updates = new Updates(this, { scope: this.#scope, random: environment.random });
  }

  /** Resolves when the stream or its client is closed. */
  get closed(): Promise<void> {
    return this.#scope.closed;
  }

  /** Reads an entity's events. The result has all that was acknowledged before the call. */
  async read(
    key: Stream.StreamKey,
    options: Stream.ReadOptions = {},
  ): Promise<Stream.ReadResult<Event>> {
    const { logger } = this.#cluster.environment;
    const { direction, from, max = Infinity, signal } = takeOptions(READ_OPTIONS, options, logger);
    const backwards = direction === "backwards";
    const query = {
      topic: this.topic,
      key: streamKey(key),
      backwards,
      serdes: this.#serdes,
      signal,
    };
    let fromOffset = from === undefined ? undefined : fromPublicOffset(from, "from");
    const records: Stream.EventRecord<Event>[] = [];
    let revision: number | "none" | undefined;
    do {
      this.#scope.check(signal);
      const maxRecords = max - records.length;
      const page = await readKey(this.#cluster, { ...query, fromOffset, maxRecords });
      for (const record of page.records) records.push(record);
      // The revision comes from the page that has the newest records.
      if (!backwards || revision === undefined) revision = page.revision;
      fromOffset = page.nextOffset;
    } while (fromOffset !== undefined && records.length < max);
    return publicResult({
      events: eventsOf(records, backwards),
      records,
      revision: revision === "none" ? revision : toPublicOffset(revision),
      next: fromOffset === undefined ? undefined : toPublicOffset(fromOffset),
    });
  }

  /** An entity's newest event and its revision, as of the call. */
  async last(key: Stream.StreamKey, options: WaitOptions = {}): Promise<Stream.LastResult<Event>> {
    const read = await this.read(key, { ...options, direction: "backwards", max: 1 });
    const { events, records, revision } = read;
    const record = revision === "none" ? undefined : records[0];
    return publicResult({ event: record && events[0], record, revision });
  }

  /**
   * Appends events to an entity, all or none. With `expected` it rejects with
   * WRONG_EXPECTED_REVISION unless the entity is at that revision; `details.actualRevision` has the
   * actual one. The client retries safely: events that were stored are not stored again.
   */
  async append(
    key: Stream.StreamKey,
    events: readonly Event[],
    options: Stream.AppendOptions<Event> = {},
  ): Promise<Stream.AppendResult> {
    if (!Array.isArray(events) || events.length === 0 || events.includes(null)) {
      const advice =
        "give a list of at least one event, none of them null; `delete` ends an entity";
      throw new CodedError("INVALID_REQUEST", `append: ${advice}`);
    }
    const { offset, duplicate = false } = await this.#write(key, events, options);
    return publicResult({ revision: offset, duplicate });
  }

  /**
   * Ends an entity with a tombstone: its revision is "none" again, and later reads have no events.
   * The records stay until retention or compaction removes them.
   */
  async delete(
    key: Stream.StreamKey,
    options: Omit<Stream.AppendOptions<null>, "ids"> = {},
  ): Promise<Stream.AppendResult> {
    const { duplicate = false } = await this.#write(key, [null], options);
    return publicResult({ revision: "none", duplicate } as const);
  }

  /**
   * Runs a command: reads the entity, folds its events into a state, lets `decide` choose new
   * events, and appends them at the revision that it read. After a conflict it reads on and decides
   * again. The updates of one key on this object run one after the other.
   */
  update<State>(
    key: Stream.StreamKey,
    options: Stream.UpdateOptions<Event, State> & { readonly initial: State },
  ): Promise<Stream.UpdateResult<Event, State>>;
  update<State>(
    key: Stream.StreamKey,
    options: Stream.UpdateOptions<Event, State, State | undefined>,
  ): Promise<Stream.UpdateResult<Event, State | undefined>>;
  async update<State>(
    key: Stream.StreamKey,
    options: Stream.UpdateOptions<Event, State>,
  ): Promise<Stream.UpdateResult<Event, State>> {
    const taken = takeOptions(UPDATE_OPTIONS, options, this.#cluster.environment.logger);
    this.#scope.check(taken.signal);
    // The check leaves null out, which is a state like any other.
    return await this.#updates.run(streamKey(key), { ...taken, initial: options.initial as State });
  }

  /**
   * Yields the stored events, then `{ kind: "caughtUp" }`, then new events as they come. Events of
   * one entity are in order. It ends when the loop is left, the signal aborts or the stream closes.
   */
  follow(options: Stream.FollowOptions = {}): AsyncGenerator<Stream.FollowItem<Event>, void, void> {
    const taken = takeOptions(FOLLOW_OPTIONS, options, this.#cluster.environment.logger);
    this.#scope.check();
    const source = { topic: this.topic, serdes: this.#serdes, parent: this.#scope };
    return follow(this.#cluster, source, taken);
  }

  /** Waits for the appends in flight, for at most `timeoutMs` (default 10,000), and ends the rest. */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, this.#cluster.environment.logger, (timeoutMs) => {
      const closed = this.#producer.close(timeoutMs === undefined ? {} : { timeoutMs });
      return closed.finally(() => this.#scope.close());
    });
  }

  /** @internal Resolves when the updates that have been called so far have ended. */
  idle(): Promise<void> {
    return this.#updates.idle();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Resolves with the place of the last record. */
  async #write<Written extends Event | null>(
    key: Stream.StreamKey,
    values: readonly Written[],
    options: Stream.AppendOptions<Written>,
  ) {
    const taken = takeOptions(APPEND_OPTIONS, options, this.#cluster.environment.logger);
    this.#scope.check(taken.signal);
    const append = { topic: this.topic, ...appendOf(streamKey(key), values, options) };
    return present((await this.#producer.appendAtomically(append, taken)).at(-1), "a result");
  }
}

/** The events after the newest deletion among the records. */
function eventsOf<Event>(records: readonly Stream.EventRecord<Event>[], backwards: boolean) {
  const ascending = backwards ? records.toReversed() : records;
  const alive = ascending.slice(ascending.findLastIndex((one) => one.valueBytes === null) + 1);
  return (backwards ? alive.toReversed() : alive).map(({ value }) => value as Event);
}
