import { CodedError, present } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import type { EntitySnapshot, FoldedHistory } from "./core/entity-snapshot.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { Origin } from "../core/origin.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { RecentValues } from "./core/recent-values.ts";
import { bytesOfState, type PackedState } from "./core/state-codec.ts";
import type { Cluster } from "../connection/cluster.ts";
import { FIRST_PAGE_RECORDS } from "../fetch/read-key.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import { foldChecksum, isLastingFailure } from "../states/fold-text.ts";
import { CommandState } from "./command-state.ts";
import type { EncodedEvents } from "./event-codec.ts";
import { eventMetadata, fixMetadata } from "./event-metadata.ts";
import { beyondEnd, startOffsetOf } from "./event-page.ts";
import type { EventReader } from "./event-reader.ts";
import { deletedMeanwhileError } from "./expected-revision.ts";
import { eventChecksum, extendedHistory } from "./extended-history.ts";
import { DATE_ADVICE, type LoadRange } from "./load-range.ts";
import { SharedLoads } from "./shared-loads.ts";
import { SnapshotTopic } from "./snapshot-topic.ts";
import { type FoldingOptions, StateFolder } from "./state-folder.ts";
import type { Revision } from "./stream-types.ts";
import { keyName } from "./keyed-mutex.ts";

/** Tells a topic from an earlier one of its name, and from its restored copy. */
export type TopicIdentity = Pick<KnownTopic, "topicId" | "origin">;

/** An entity at one revision. It never changes, so any number of calls can share it. */
export interface Folded extends TopicIdentity {
  /** Undefined for an entity without events. */
  readonly history: FoldedHistory | undefined;
  /** Undefined without events, and for a state that would not survive its serde. */
  readonly packed: PackedState | undefined;
  /** The offset of the newest record that was seen, which may be a deletion; -1 for none. */
  readonly offset: number;
  /** The number of events in the newest snapshot that is known. */
  readonly savedCount: number;
  /** When the history was last compared with the log, on the monotonic clock. */
  readonly checkedMs: number;
}

/** The result of a load. `state` belongs to the caller. */
interface LoadedState<State> {
  readonly folded: Folded;
  readonly state: State;
}

/** An entity during a command: its stored events, and its state after those and any new ones. */
export interface Step<State> {
  readonly base: Folded;
  readonly state: CommandState<State>;
  readonly packed: PackedState | undefined;
}

/** Appended events, the offsets of the first and the last, and the state after them. */
interface Advance extends Pick<Folded, "packed" | "offset"> {
  readonly records: EncodedEvents<unknown>["records"];
  readonly firstOffset: number;
}

type Start = Pick<Folded, "history" | "packed" | "savedCount">;

const CACHE_BYTES = 64 * 1024 * 1024;
/** An estimate of the objects around a cached state. */
const ENTRY_BYTES = 300;
const PAGE_RECORDS = 5_000;
const SNAPSHOT_EVERY = 200;
/** An append checks only the newest event, so this limits how long expired ones stay in a state. */
const TRUSTED_MS = 60_000;
const NO_START: Start = { history: undefined, packed: undefined, savedCount: 0 };

/** The revision of a folded entity. */
export function revisionAt({ history }: Folded): Revision {
  return history === undefined ? "none" : toPublicOffset(history.lastOffset);
}

function startAt({ history, state: packed }: EntitySnapshot): Start {
  return { history, packed, savedCount: history.count };
}

/** Computes the states of a stream that has a fold, from memory, snapshots and events. */
export class StreamStates<Event, State> {
  readonly snapshots: SnapshotTopic | undefined;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #reader: EventReader<Event>;
  readonly #options: FoldingOptions<Event, State>;
  readonly #folder: StateFolder<Event, State>;
  readonly #version: number;
  readonly #foldChecksum: number;
  readonly #loads: SharedLoads<LoadedState<State>>;
  readonly #recent = new RecentValues<Folded>(
    CACHE_BYTES,
    // A character of a string can take two bytes.
    (name, { packed = "" }) => ENTRY_BYTES + name.length + 2 * packed.length,
  );

  constructor(
    cluster: Cluster,
    scope: Scope,
    reader: EventReader<Event>,
    options: FoldingOptions<Event, State>,
  ) {
    const { topic, snapshots, version = 1 } = options;
    if (snapshots?.topic === topic) {
      throw new CodedError("INVALID_CONFIG", "stream: snapshots need a topic of their own");
    }
    this.#cluster = cluster;
    this.#scope = scope;
    this.#reader = reader;
    this.#options = options;
    this.#folder = new StateFolder(options, cluster.environment.logger);
    this.#version = version;
    this.#foldChecksum = snapshots ? foldChecksum(options.initial, options.fold) : 0;
    this.#loads = new SharedLoads(scope, (key, signal) => this.#loadAlone(key, { signal }));
    this.snapshots =
      snapshots &&
      new SnapshotTopic(
        cluster,
        scope,
        { topic: snapshots.topic, owner: topic },
        {
          every: options.snapshotEvery ?? SNAPSHOT_EVERY,
          isValid: (key, { history }) => this.#isInLog(key, history),
          hasOutlivedEvents: (key, { history }) => this.#hasLostStart(key, history),
        },
      );
  }

  /** A state from memory. It may be stale, so only a conditional append can rely on it. */
  recent(key: Uint8Array): Step<State> | undefined {
    const folded = this.#recent.get(keyName(key));
    if (folded === undefined || this.#nowMs() - folded.checkedMs > TRUSTED_MS) return undefined;
    if (folded.origin !== this.#knownOrigin()) return undefined;
    const state = new CommandState(() => this.#stateAt(key, folded));
    return { base: folded, packed: folded.packed, state };
  }

  /** The state of an entity that is known to have no events. */
  blank({ topicId, origin }: TopicIdentity): Step<State> {
    const base = { ...NO_START, topicId, origin, offset: -1, checkedMs: this.#nowMs() };
    return { base, packed: undefined, state: new CommandState(() => this.#folder.initial()) };
  }

  /** Like `load`, for a command. */
  async current(key: Uint8Array, signal: AbortSignal | undefined): Promise<Step<State>> {
    return this.#stepOf(key, await this.load(key, { signal }), signal);
  }

  /** The state after every event that was acknowledged before the call. */
  async load(key: Uint8Array, range: LoadRange): Promise<LoadedState<State>> {
    if (range.to !== undefined) return await this.#loadAlone(key, range);
    const { loaded, isOwn } = await this.#loads.load(key, range.signal);
    if (isOwn) return loaded;
    const { folded } = loaded;
    // A state that does not survive its serde cannot be copied.
    if (folded.history && folded.packed === undefined) return await this.#loadAlone(key, range);
    return { folded, state: await this.#stateAt(key, folded) };
  }

  /** Folds events that are not stored yet. `sinceBase` decodes them again, after the earlier ones. */
  async next(
    key: Uint8Array,
    { base, state: before }: Step<State>,
    added: EncodedEvents<Event> & { sinceBase(): Promise<EncodedEvents<Event>> },
    signal: AbortSignal | undefined,
  ): Promise<Step<State>> {
    const { time, environment } = this.#cluster;
    // A fold may ask for an event's timestamp, which is then fixed before the producer sees it.
    const checking = time.check();
    if (checking !== undefined) await checking;
    const fold = (old: State, { stored, records }: EncodedEvents<Event>) =>
      this.#folder.fold(old, stored, () => {
        const nowMs = Math.floor(time.stampOf(environment.clock.wallMs()));
        return records.map((record) => fixMetadata(record, nowMs));
      });
    const state = await before.after((old) => fold(old, added));
    const packed = this.#folder.pack(state);
    const remake = async (): Promise<State> => {
      if (packed !== undefined) return this.#folder.unpack(packed);
      return await fold(await this.#stateAt(key, base, signal), await added.sinceBase());
    };
    const uncachedCount = packed === undefined ? before.uncachedCount + 1 : 0;
    return { base, packed, state: new CommandState(remake, { state }, uncachedCount) };
  }

  /**
   * Keeps the state after events that were appended to `before`, unless the fold has seen their
   * metadata: the broker may have replaced the time, and tracing may have added headers.
   */
  advance(key: Uint8Array, before: Folded, after: Advance): Folded {
    const { packed, firstOffset, offset, records } = after;
    const history = {
      origin: before.origin,
      firstOffset: before.history?.firstOffset ?? firstOffset,
      lastOffset: offset,
      checksum: crc32c(present(records.at(-1)?.value ?? undefined, "an event")),
      count: (before.history?.count ?? 0) + records.length,
    };
    const folded = { ...before, history, packed, offset };
    if (!this.hasMetadata) return this.#keep(key, folded);
    this.distrust(key);
    return folded;
  }

  /** Whether the fold gets the time and headers of events. */
  get hasMetadata(): boolean {
    return this.#options.withMetadata === true;
  }

  /** Folds and keeps the events up to an append as they were stored; undefined if they are gone. */
  async readBack(key: Uint8Array, offset: number, signal: AbortSignal | undefined) {
    const { folded, state } = await this.load(key, { to: offset, signal });
    if (folded.history?.lastOffset !== offset) return undefined;
    return this.#stepOf(key, { folded: this.#keep(key, { ...folded, offset }), state }, signal);
  }

  /** Makes the next command read first, because the entity has probably changed. */
  distrust(key: Uint8Array): void {
    const name = keyName(key);
    const folded = this.#recent.get(name);
    if (folded !== undefined) this.#recent.set(name, { ...folded, checkedMs: -Infinity });
  }

  /** Drops an entity's state and snapshot after its deletion, unless that has certainly failed. */
  async forget(key: Uint8Array, deletion: Promise<unknown>): Promise<void> {
    const name = keyName(key);
    const mayBeDeleted = deletion.then(
      () => true,
      (error: unknown) => CodedError.from(error).outcomeUnknown,
    );
    // The removal is queued at once, so that `close` waits for it.
    const removed = this.snapshots?.remove(key, mayBeDeleted);
    if (await mayBeDeleted) this.#recent.delete(name);
    await removed;
  }

  /** Drops an entity's state from memory. */
  drop(key: Uint8Array): void {
    this.#recent.delete(keyName(key));
  }

  /** Waits for the snapshots that are being written. */
  async close(timeoutMs: number | undefined): Promise<void> {
    await this.snapshots?.close(timeoutMs);
  }

  #stepOf(
    key: Uint8Array,
    { folded, state }: LoadedState<State>,
    signal?: AbortSignal,
  ): Step<State> {
    const remake = () => this.#stateAt(key, folded, signal);
    return { base: folded, packed: folded.packed, state: new CommandState(remake, { state }) };
  }

  async #loadAlone(key: Uint8Array, range: LoadRange): Promise<LoadedState<State>> {
    const topic = await this.#cluster.topic(this.#options.topic, range.signal);
    const loaded = await this.#loadIn(topic, key, range);
    // The reads have found that the topic was recreated, so they may have seen parts of both.
    if (this.#knownOrigin() !== topic.origin) return await this.#loadAlone(key, range);
    if (range.to !== undefined) return loaded;
    return { state: loaded.state, folded: this.#keep(key, loaded.folded) };
  }

  async #loadIn(topic: KnownTopic, key: Uint8Array, range: LoadRange): Promise<LoadedState<State>> {
    // Cached states and snapshots do not know the times of their events.
    const mayResume = range.toMs === undefined;
    const recent = mayResume ? this.#recent.get(keyName(key)) : undefined;
    const fromMemory = recent && (await this.#foldFrom(recent, topic, key, range));
    if (fromMemory) return fromMemory;
    const snapshots = mayResume ? this.snapshots : undefined;
    const snapshot = snapshots && (await this.#scope.race(snapshots.load(key), range.signal));
    const ofVersion = snapshot?.version === this.#version ? snapshot : undefined;
    const isOwn = (ofVersion?.fold ?? this.#foldChecksum) === this.#foldChecksum;
    if (ofVersion && isOwn) {
      const fromSnapshot = await this.#foldFrom(startAt(ofVersion), topic, key, range);
      if (fromSnapshot) return fromSnapshot;
    }
    const loaded = await this.#foldAgain(isOwn ? undefined : ofVersion, topic, key, range);
    const { firstOffset = Infinity } = loaded.folded.history ?? {};
    // A writer that does not know the snapshots may have deleted the entity.
    if (snapshot && range.to === undefined && snapshot.history.lastOffset < firstOffset) {
      snapshots?.discard(key, snapshot);
    }
    return loaded;
  }

  /** Folds all events. If that cannot be done, the snapshot of another text stands in for them. */
  async #foldAgain(
    ofOtherText: EntitySnapshot | undefined,
    topic: KnownTopic,
    key: Uint8Array,
    range: LoadRange,
  ): Promise<LoadedState<State>> {
    try {
      return present(await this.#foldFrom(NO_START, topic, key, range), "a folded state");
    } catch (error) {
      if (ofOtherText === undefined || !isLastingFailure(error)) throw error;
      // No snapshot is ever due, because that of the other text is the only way to load the entity.
      const start = { ...startAt(ofOtherText), savedCount: Infinity };
      const loaded = await this.#foldFrom(start, topic, key, range);
      if (loaded === undefined) throw error;
      const text =
        `an entity of ${topic.name} is loaded from the snapshot of a fold with another source ` +
        "text, because its events cannot be folded again. To see why, increase version";
      warnOnce(this.#cluster.environment.logger, { topic: topic.name }, text);
      return loaded;
    }
  }

  /** Folds the events after a start, page by page. Returns undefined if the start is of no use. */
  async #foldFrom(
    start: Start,
    { topicId, origin }: KnownTopic,
    key: Uint8Array,
    { to = Infinity, toMs = Infinity, signal }: LoadRange,
  ): Promise<LoadedState<State> | undefined> {
    const checkedMs = this.#nowMs();
    let { history, packed, savedCount } = start;
    if (history && (history.origin !== origin || history.lastOffset > to)) return undefined;
    let state: State;
    try {
      state = packed === undefined ? this.#folder.initial() : this.#folder.unpack(packed);
    } catch (error) {
      if (packed === undefined) throw error;
      // The snapshot was written with another serde.
      return undefined;
    }
    let page = await (history
      ? this.#readAfter(key, history, FIRST_PAGE_RECORDS, signal)
      : this.#reader.read(key, { max: FIRST_PAGE_RECORDS, signal }, "skips"));
    if (page === undefined) return undefined;
    if (to < Infinity && to >= page.endOffset) throw beyondEnd(`load: to ${to}`, page, DATE_ADVICE);
    let offset = history?.lastOffset ?? -1;
    for (;;) {
      const { records, events } = page;
      const deletedCount = records.length - events.length;
      if (deletedCount > 0) [state, history, savedCount] = [this.#folder.initial(), undefined, 0];
      const end = records.findIndex(
        ({ position, timestamp }, at) => at >= deletedCount && (position > to || timestamp > toMs),
      );
      const live = records.slice(deletedCount, end < 0 ? undefined : end);
      state = await this.#folder.fold(state, events.slice(0, live.length), () =>
        live.map(eventMetadata),
      );
      history = extendedHistory(history, origin, live);
      offset = records.at(-1)?.position ?? offset;
      if (end >= 0 || page.next === undefined || page.next > to) break;
      page = await this.#reader.read(
        key,
        { from: page.next, max: PAGE_RECORDS, signal },
        "continues",
      );
    }
    if (history !== start.history) packed = history && this.#folder.pack(state);
    return { state, folded: { topicId, origin, history, packed, offset, savedCount, checkedMs } };
  }

  /**
   * Reads the page after a history. Returns undefined unless the log still has both of its ends:
   * retention takes the first event, and a deletion or a loss of data the last.
   */
  async #readAfter(key: Uint8Array, history: FoldedHistory, max: number, signal?: AbortSignal) {
    const { firstOffset, lastOffset, checksum } = history;
    const [page, hasFirst] = await Promise.all([
      this.#reader.read(key, { from: lastOffset, max, signal }, "skips"),
      firstOffset === lastOffset || this.#reader.has(key, firstOffset, signal),
    ]);
    const { records, events } = page;
    const [last] = records;
    const hasLast = events.length === records.length && last?.position === lastOffset;
    if (!hasFirst || !hasLast || eventChecksum(last) !== checksum) return undefined;
    return { ...page, records: records.slice(1), events: events.slice(1) };
  }

  async #isInLog(key: Uint8Array, history: FoldedHistory): Promise<boolean> {
    const page = await this.#readAfter(key, history, 1);
    return page !== undefined && history.origin === this.#knownOrigin();
  }

  /** Whether the log has dropped a history's first event, although the entity was not deleted. */
  async #hasLostStart(key: Uint8Array, history: FoldedHistory): Promise<boolean> {
    const source = { cluster: this.#cluster, topic: this.#options.topic };
    if (history.firstOffset >= (await startOffsetOf(source, key))) return false;
    const { records, events } = await this.#reader.read(key, { from: history.lastOffset, max: 1 });
    return events.length === records.length;
  }

  /** Caches a state, and stores a snapshot if one is due. */
  #keep(key: Uint8Array, folded: Folded): Folded {
    const { history, packed, savedCount } = folded;
    if (history === undefined || packed === undefined) {
      this.#recent.delete(keyName(key));
      return folded;
    }
    const isDue = history.count - savedCount >= (this.#options.snapshotEvery ?? SNAPSHOT_EVERY);
    const snapshot = () => ({
      version: this.#version,
      fold: this.#foldChecksum,
      history,
      state: bytesOfState(packed),
    });
    const isSaved = isDue && this.snapshots?.save(key, snapshot) === true;
    const kept = isSaved ? { ...folded, savedCount: history.count } : folded;
    this.#recent.set(keyName(key), kept);
    return kept;
  }

  /** A new copy of a state. */
  async #stateAt(
    key: Uint8Array,
    { history, packed }: Folded,
    signal?: AbortSignal,
  ): Promise<State> {
    if (history === undefined) return this.#folder.initial();
    if (packed !== undefined) return this.#folder.unpack(packed);
    const { folded, state } = await this.load(key, { to: history.lastOffset, signal });
    if (folded.history?.lastOffset === history.lastOffset) return state;
    throw deletedMeanwhileError();
  }

  #knownOrigin(): Origin | undefined {
    return this.#cluster.cache.topic(this.#options.topic)?.origin;
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
