import { CodedError } from "@stratalog/base";
import { nullable } from "../core/serdes/non-null.ts";
import { roundTrips } from "../core/serdes/schema-writer.ts";
import { type OptionSet, takeOptions } from "../core/options/option-check.ts";
import { refuseFurtherOptions } from "../core/options/call-options.ts";
import { publicResult, withOrigin } from "../core/public-result.ts";
import { withPlace } from "../core/send-result.ts";
import { type Deserializer, json, string } from "../core/serdes/serde.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { RecordProducer } from "../produce/record-producer.ts";
import { handled } from "../produce/field-encoding.ts";
import type { WaitOptions } from "../produce/producer-requests.ts";
import type { Scope } from "../runtime/scope.ts";
import { closeChecked } from "../connection/shutdown.ts";
import { newProducer } from "../tracing/traced-producer.ts";
import { expectedOf } from "./append-request.ts";
import { CachedEntity } from "./cached-entity.ts";
import { EntityState } from "./entity-state.ts";
import { checkEverStored } from "./erasure-mark.ts";
import { EventAppender } from "./event-appender.ts";
import { EVENT_WRITERS, type EventWriter } from "./event-codec.ts";
import { readEventPage, readRecordPage } from "./event-page.ts";
import { EventReader } from "./event-reader.ts";
import { follow } from "./follow.ts";
import { LIST_OPTIONS, listPage } from "./list-page.ts";
import type { ListOptions, ListResult } from "./list-types.ts";
import { loadRangeOf } from "./load-range.ts";
import { Precedence } from "./precedence.ts";
import { readKey, streamKey } from "../fetch/read-key.ts";
import { SnapshotEraser } from "./snapshot-eraser.ts";
import {
  APPEND_OPTIONS,
  DELETE_OPTIONS,
  FOLLOW_OPTIONS,
  LAST_OPTIONS,
  LOAD_OPTIONS,
  READ_OPTIONS,
  STREAM_PRODUCER_OPTIONS,
  UPDATE_OPTIONS,
} from "./stream-options.ts";
import { type StreamDependencies, statesOf } from "./stream-dependencies.ts";
import { revisionAt, StreamStates } from "./stream-states.ts";
import type * as Stream from "./stream-types.ts";
import { keyName, KeyedMutex } from "./keyed-mutex.ts";
import { type Command, Update } from "./update.ts";

/** A command with all that `update` accepts. */
type FullCommand<Event, Input, State> = Command<Input, State> & {
  readonly options: Stream.UpdateOptions<Event, State, State, Input>;
};

/**
 * Uses a topic as an event store, in which each key is an entity with its own stream of events and
 * a revision. Created by {@link Stratalog.stream}.
 */
export class EventStream<Event = unknown, Input = Event, State = unknown>
  implements AsyncDisposable
{
  /** The name of the topic. */
  readonly topic: string;
  /** @internal */
  readonly parts: StreamDependencies<Event, Input, State>;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #serdes: { readonly key: Deserializer<string>; readonly value: Deserializer<Event> };
  readonly #producer: RecordProducer<Uint8Array, EventWriter | null>;
  readonly #reader: EventReader<Event>;
  readonly #appender: EventAppender<Event, Input>;
  readonly #updates: KeyedMutex;

  /** @internal Use `Stratalog.stream`. */
  constructor(
    cluster: Cluster,
    options: Stream.StreamOptions<Event, Stream.EventSerde<Event>> &
      Partial<Stream.StateOptions<Event, State>>,
  ) {
    const { topic, value = json<Event>(), readBack = true } = options;
    const sending = takeOptions(STREAM_PRODUCER_OPTIONS, options.producer);
    this.topic = topic;
    this.#cluster = cluster;
    this.#scope = cluster.scope.droppableChild("stream");
    // The value of a record may be a promise, which `read` and `follow` await for their events.
    // Null is a deletion here and never an event, so `nonNull` must not refuse it.
    this.#serdes = { key: string, value: nullable(value) as Deserializer<Event> };
    this.#producer = newProducer(cluster, {
      ...sending,
      // Retries rely on idempotence, so this gets a weaker `acks` refused.
      idempotent: true,
      value: EVENT_WRITERS,
    });
    this.#reader = new EventReader(
      (query) => readKey(cluster, { topic, serdes: this.#serdes, ...query }),
      this.#scope,
    );
    this.#appender = new EventAppender({
      topic,
      serde: value,
      // `update` folds what was read back, and must not get the input of a schema instead.
      readsBack: readBack || roundTrips(value) || hasFold(options),
      producer: this.#producer,
    });
    this.#updates = new KeyedMutex(this.#scope);
    const [scope, reader] = [this.#scope, this.#reader];
    const states = hasFold(options) ? new StreamStates(cluster, scope, reader, options) : undefined;
    const eraser = new SnapshotEraser(cluster, scope, topic, states && options.snapshots?.topic);
    this.parts = { cluster, scope, topic, reader, appender: this.#appender, eraser, states };
  }

  /** Resolves when this object or its client has closed. */
  get closed(): Promise<void> {
    return this.#scope.closed;
  }

  /**
   * Reads an entity's events. The result includes every event that was acknowledged before the
   * call. It rejects with OFFSET_OUT_OF_RANGE if the entity was deleted after `from`, or if events
   * may be missing.
   */
  async read(
    key: Stream.StreamKey,
    options: Stream.ReadOptions = {},
  ): Promise<Stream.ReadResult<Event>> {
    const taken = takeOptions(READ_OPTIONS, options);
    return await readEventPage(this.parts, streamKey(key), taken);
  }

  /** @internal Like `read`, but its pages go on through deletions and the events before them. */
  async readRecords(
    key: Stream.StreamKey,
    options: Stream.ReadOptions,
  ): Promise<Stream.ReadResult<Event>> {
    return await readRecordPage(this.parts, streamKey(key), options);
  }

  /** Returns an entity's newest event and its current revision. */
  async last(key: Stream.StreamKey, options: WaitOptions = {}): Promise<Stream.LastResult<Event>> {
    const taken = takeOptions(LAST_OPTIONS, options);
    const newest = { ...taken, direction: "backwards", max: 1 } as const;
    const { events, records, revision } = await readRecordPage(this.parts, streamKey(key), newest);
    const record = events.length === 0 ? undefined : records[0];
    return publicResult({ event: events[0], record, revision });
  }

  /**
   * Returns a page of the entities that have events and are not deleted. Pass its `next` as `from`
   * until `next` is undefined. The partitions come one after the other, and in each the most
   * recently changed entity comes first. The topic needs a key index, and must not be compacted.
   */
  async list(options: ListOptions = {}): Promise<ListResult> {
    const taken = takeOptions(LIST_OPTIONS, options);
    return await listPage(this.parts, taken);
  }

  /**
   * Appends events to an entity atomically. Retries never store the events twice.
   *
   * Pass `expected` for optimistic concurrency. If the entity is at another revision, the call
   * rejects with WRONG_EXPECTED_REVISION, and `details.actualRevision` has the current one. The
   * call rejects with SERDE_FAILED if the serde cannot read back an event that it has serialized.
   *
   * @example
   * ```ts
   * const { state, revision } = await accounts.load("account-7");
   * // Rejects if the account has changed since the load. `update` would decide again instead.
   * await accounts.append("account-7", [{ type: "Withdrawn", cents: state.cents }], {
   *   expected: revision,
   * });
   * ```
   */
  async append(
    key: Stream.StreamKey,
    events: readonly Input[],
    options: Stream.AppendOptions<Input> = {},
  ): Promise<Stream.AppendResult> {
    const taken = this.#takeWrite(APPEND_OPTIONS, options);
    this.parts.states?.distrust(streamKey(key));
    const { revision, duplicate, place } = await this.#appender.append(
      streamKey(key),
      events,
      taken,
    );
    return withPlace({ revision, duplicate }, place);
  }

  /**
   * Deletes an entity by appending a tombstone. Its revision becomes "none", and later reads return
   * no events. The records themselves stay until retention or compaction removes them, unless you
   * pass `erase`. {@link Admin.describeErasure} then tells when they are gone.
   */
  async delete(
    key: Stream.StreamKey,
    options: Stream.DeleteOptions = {},
  ): Promise<Stream.DeleteResult> {
    const taken: Stream.DeleteOptions = this.#takeWrite(DELETE_OPTIONS, options);
    if (taken.erase === true) return await this.#erase(new Uint8Array(streamKey(key)), taken);
    const deletion = this.#appender.delete(streamKey(key), taken);
    const forgotten = this.parts.states?.forget(streamKey(key), deletion);
    const [{ duplicate, place }] = await Promise.all([deletion, forgotten]);
    return withPlace({ revision: "none", duplicate } as const, place);
  }

  /**
   * Returns an entity's state after every event that was acknowledged before the call. It reads
   * only the events after a cached state or a snapshot. The stream needs a `fold`.
   */
  load(key: Stream.StreamKey, options?: Stream.DatedLoadOptions): Promise<Stream.LoadResult<State>>;
  /** The same, with options whose `to` is always a revision. */
  load(key: Stream.StreamKey, options?: Stream.LoadOptions): Promise<Stream.LoadResult<State>>;
  async load(
    key: Stream.StreamKey,
    options?: Stream.DatedLoadOptions,
  ): Promise<Stream.LoadResult<State>> {
    const taken = takeOptions(LOAD_OPTIONS, options);
    this.#scope.check(taken.signal);
    const range = loadRangeOf(taken);
    const { state, folded } = await statesOf(this.parts, "load").load(streamKey(key), range);
    const count = folded.history?.count ?? 0;
    return withOrigin({ state, revision: revisionAt(folded), count }, folded.origin);
  }

  /**
   * Runs a command with optimistic concurrency. It calls `decide` with the entity's state to get
   * new events, and appends them only if the entity has not changed in the meantime. After a
   * conflict, it reads the newer events and calls `decide` again.
   *
   * Updates of the same key through this object run one after the other.
   *
   * @example
   * ```ts
   * const { state } = await accounts.update("account-7", {
   *   id: paymentId, // In a topic with deduplication, a repeated call stores nothing.
   *   // This can run several times, so it must have no side effects.
   *   decide: (account) => {
   *     if (account.cents < 500) throw new Error("insufficient funds");
   *     return [{ type: "Withdrawn", cents: 500 }];
   *   },
   * });
   * ```
   */
  update(
    key: Stream.StreamKey,
    options: Stream.CommandOptions<Input, State> & { readonly fold?: undefined },
  ): Promise<Stream.UpdateResult<Input, State>>;
  /** The same with its own `initial` and `fold`. It does not use the stream's cache. */
  update<Own>(
    key: Stream.StreamKey,
    options: Stream.UpdateOptions<Event, Own, Own, Input> & { readonly initial: Own },
  ): Promise<Stream.UpdateResult<Input, Own>>;
  /** The same with its own `fold` and no `initial`, so a new entity's state is undefined. */
  update<Own>(
    key: Stream.StreamKey,
    options: Stream.UpdateOptions<Event, Own, Own | undefined, Input>,
  ): Promise<Stream.UpdateResult<Input, Own | undefined>>;
  async update(
    key: Stream.StreamKey,
    given: object,
    further?: object,
  ): Promise<Stream.UpdateResult<Input, unknown>> {
    refuseFurtherOptions("update", further);
    const raw = given as Stream.UpdateOptions<Event, State, State, Input>;
    const options = takeOptions(UPDATE_OPTIONS, raw);
    const { signal } = options;
    this.#scope.check(signal);
    const hasOwnFold = options.fold !== undefined;
    const expected = expectedOf(options);
    const command = { key: streamKey(key), expected, options: { ...options } };
    // The check leaves null out, which is a state like any other.
    const initial = raw.initial as State;
    const start = hasOwnFold
      ? () => this.#updateWithOwnFold(command, initial)
      : () => this.#updateCached(command);
    return await this.#updates.run(keyName(command.key), start, signal);
  }

  /**
   * Yields the stored events, then `{ kind: "caughtUp" }`, and then new events as they arrive. The
   * events of each entity are in order. The loop ends when this object or its client closes, and
   * throws ABORTED when the signal aborts.
   */
  follow(options: Stream.FollowOptions = {}): Stream.Following<Event> {
    const taken = takeOptions(FOLLOW_OPTIONS, options);
    this.#scope.check();
    const source = { topic: this.topic, serdes: this.#serdes, parent: this.#scope };
    return follow(this.#cluster, source, taken);
  }

  /** Waits up to `timeoutMs` (default 10,000) for pending appends, and fails any that remain. */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, (timeoutMs) => {
      const closed = this.#producer.close(timeoutMs === undefined ? {} : { timeoutMs });
      const saved = this.parts.states?.close(timeoutMs);
      return Promise.allSettled([closed, saved, this.parts.eraser.close(timeoutMs)])
        .then(() => closed)
        .finally(() => this.#scope.close());
    });
  }

  /** @internal Resolves when the updates that have been called so far have ended. */
  idle(): Promise<void> {
    return this.#updates.idle();
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #erase(key: Uint8Array, options: Stream.DeleteOptions): Promise<Stream.DeleteResult> {
    const { appender, eraser, states } = this.parts;
    const topics = handled(eraser.findTopics(key, options.signal));
    const allowed = Promise.all([topics, this.#checkErased(key, options)]);
    const erasure = appender.erase(key, options, allowed).finally(() => states?.drop(key));
    const [{ duplicate, place }, ofSnapshot] = await Promise.all([
      erasure,
      eraser.erase([key], topics, erasure),
    ]);
    const marks = [place, ...ofSnapshot];
    return withPlace({ revision: "none", duplicate, marks } as const, place);
  }

  /** Unless an erasure has a condition of its own, it expects a key that has been used. */
  async #checkErased(key: Uint8Array, options: Stream.DeleteOptions): Promise<void> {
    if ("expected" in options) return;
    await checkEverStored(this.parts, key, options.signal, handled(this.#producer.drain()));
  }

  async #updateCached(command: FullCommand<Event, Input, State>) {
    const states = statesOf(this.parts, "update");
    const { initial, from, signal } = command.options;
    if (initial !== undefined || from !== undefined) {
      const message =
        "update: initial and from need a fold beside them; leave them out to use the stream's";
      throw new CodedError("INVALID_REQUEST", message);
    }
    const precedence = new Precedence(this.#cluster, signal);
    await precedence.giveWay(this.topic, command.key);
    const entity = new CachedEntity(states, command.key, signal);
    try {
      return await new Update(this.parts, command, entity).run(precedence);
    } finally {
      precedence.release();
    }
  }

  async #updateWithOwnFold(command: FullCommand<Event, Input, State>, initial: State) {
    const { key, options } = command;
    await new Precedence(this.#cluster, options.signal).giveWay(this.topic, key);
    const topic = await this.#cluster.topic(this.topic, options.signal);
    const entity = new EntityState(
      {
        name: `${topic.origin}/${keyName(key)}`,
        topic,
        readAfter: (revision) => this.#readAfter(key, revision, options),
      },
      { ...options, initial },
    );
    try {
      return await new Update(this.parts, command, entity).run();
    } finally {
      entity.release();
    }
  }

  async #readAfter(
    key: Uint8Array,
    revision: Stream.Revision,
    { id, signal }: Stream.CommandOptions<Input, State>,
  ) {
    const from = revision === "none" ? undefined : revision + 1n;
    // A command is also a repeat if a deleted event has its id.
    const read = await this.#reader.read(key, { from, signal }, id === undefined ? "skips" : "all");
    return { ...read, topic: await this.#cluster.topic(this.topic, signal) };
  }

  #takeWrite<Written>(set: OptionSet, options: Stream.AppendOptions<Written>) {
    const taken = takeOptions(set, options);
    this.#scope.check(taken.signal);
    // The check leaves null out, but a revision that is null must be refused.
    return options.expected === null ? options : taken;
  }
}

function hasFold<Options extends { readonly fold?: unknown; readonly initial?: unknown }>(
  options: Options,
): options is Options & Required<Pick<Options, "fold" | "initial">> {
  return typeof options.fold === "function";
}
