import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { publicResult } from "../../core/public-result.ts";
import type { ReplayPartition } from "../../core/replay-plan.ts";
import { json, type Serde } from "../../core/serde.ts";
import { viewKeyOf } from "../../core/view-header.ts";
import type { Cluster } from "../cluster.ts";
import { Replay } from "../replay/replay.ts";
import { newestTopic } from "../replay/newest-topic.ts";
import type { ReplayEnd } from "../replay/replay-options.ts";
import { resolveBounds } from "../replay/replay-ranges.ts";
import { takeOptions } from "../take-options.ts";
import { warnOnce } from "../warn-once.ts";
import {
  type MaterializeOptions,
  REFRESH_OPTIONS,
  type RefreshOptions,
} from "./materialize-options.ts";
import { SharedStateWatch } from "./shared-state-watch.ts";
import { MemorySnapshotStore } from "./snapshot-store.ts";
import { ViewSnapshots } from "./view-snapshots.ts";

const SNAPSHOT_EVERY = 10_000;
/** How often one refresh begins again from the start. */
const REBUILDS_MAX = 3;
/** How often one refresh moves its end, because compaction has overtaken it. */
const PASSES_MAX = 20;

/** The result of a fold so far. */
class Folded<State> {
  readonly states = new Map<string, State>();
  /** Offset of the next record, by partition. */
  readonly positions = new Map<number, number>();
  /**
   * By partition: how far compaction had come when the fold began. Missing a tombstone above it
   * forces a rebuild.
   */
  readonly compactedToAtStart = new Map<number, number>();
}

/**
 * The end of one pass over the new records. "dense": each offset had its record, or was aborted. "compacted": some
 * were removed. "missed-tombstones": a deletion may be among those, so a deleted key may remain.
 */
type PassOutcome = "dense" | "compacted" | "missed-tombstones";

/**
 * The current state of each key of a topic, computed from its records and held in memory. Created
 * by {@link Stratalog.materialize}. It changes only when you call `refresh`, and does not need to
 * be closed.
 */
export class MaterializedView<State, Key = Uint8Array, Value = Uint8Array> {
  readonly #cluster: Cluster;
  readonly #options: MaterializeOptions<State, Key, Value>;
  readonly #snapshots: ViewSnapshots<State>;
  readonly #sharing = new SharedStateWatch();
  #folded = new Folded<State>();
  /** What the application sees. During a rebuild it is the previous result. */
  #published = this.#folded;
  #topicId = "";
  #foldedCount = 0;
  #resumedKeys = 0;
  #refreshing: Promise<void> = Promise.resolve();

  /** @internal Use `Stratalog.materialize`. */
  constructor(cluster: Cluster, options: MaterializeOptions<State, Key, Value>) {
    this.#cluster = cluster;
    this.#options = options;
    const { topic, store, name = topic, version = 1, state } = options;
    const serde: Serde<State> = state ?? json<State>();
    this.#snapshots = new ViewSnapshots({
      store: store ?? new MemorySnapshotStore(),
      name,
      foldVersion: version,
      serde,
      warn: (text) => warnOnce(cluster.environment.logger, { topic }, text),
      // A snapshot in memory could not be loaded by a later process, so none is saved.
      isKept: store !== undefined,
    });
  }

  /** Returns the state of a key, or undefined if it has none. A string key is compared as UTF-8. */
  get(key: string | Uint8Array): State | undefined {
    const text = typeof key === "string" ? key : viewKeyOf(key, decodeUtf8Strict(key));
    return this.#published.states.get(text);
  }

  /** The number of keys that have a state. */
  get size(): number {
    return this.#published.states.size;
  }

  /** Iterates over all keys and their states, in no particular order. */
  entries(): IterableIterator<[key: string, state: State]> {
    return this.#published.states.entries();
  }

  /** The same as `entries()`. */
  [Symbol.iterator](): IterableIterator<[key: string, state: State]> {
    return this.entries();
  }

  /** The offset of the next record to apply, by partition number. */
  get offsets(): Readonly<Record<number, bigint>> {
    const offsets = [...this.#published.positions].map(
      ([at, offset]) => [at, BigInt(offset)] as const,
    );
    return publicResult(Object.fromEntries(offsets));
  }

  /** How many records this view has applied, not counting those that its snapshot covered. */
  get foldedCount(): number {
    return this.#foldedCount;
  }

  /** How many keys were loaded from a snapshot. */
  get resumedKeys(): number {
    return this.#resumedKeys;
  }

  /**
   * Applies new records, up to the current end of the topic or up to `to`. By default, the view
   * then includes every record that was acknowledged before the call. Concurrent calls run one
   * after the other.
   *
   * Rejects with OFFSET_OUT_OF_RANGE if retention has deleted records that the view still needs, or
   * if the view or compaction is already past `to`. If compaction has removed tombstones that the
   * view has not seen, the view is rebuilt from the start.
   */
  async refresh(options: RefreshOptions = {}): Promise<void> {
    const taken = takeOptions(REFRESH_OPTIONS, options, this.#cluster.environment.logger);
    const run = this.#refreshing.then(() => this.#foldNewRecords(taken));
    // The next call waits for this one, whatever its outcome.
    this.#refreshing = run.catch(() => {});
    await run;
  }

  /**
   * @internal Loads the snapshot, if there is one for this topic and this `version` of the fold.
   */
  async load(): Promise<void> {
    const { topic, signal } = this.#options;
    this.#topicId = (await newestTopic(this.#cluster, topic, signal)).topicId;
    const positions = await this.#snapshots.load(this.#topicId, this.#folded.states);
    for (const [partition, offset] of positions) this.#folded.positions.set(partition, offset);
    this.#resumedKeys = this.#folded.states.size;
  }

  async #foldNewRecords(options: RefreshOptions): Promise<void> {
    const { topic } = this.#options;
    const { to = "end", signal = this.#options.signal } = options;
    for (let rebuildCount = 0, passCount = 1; ; passCount++) {
      const outcome = await this.#foldPass(await this.#boundsUpTo(to, signal), signal);
      if (outcome === "missed-tombstones") {
        if (rebuildCount++ === REBUILDS_MAX) throw outrunByCompaction(topic, "delete.retention.ms");
        await this.#beginRebuild();
        continue;
      }
      // Compaction may have removed a key's record in favour of one beyond the end of the pass.
      // So the view is complete only after a pass that lacked no record.
      if (outcome === "dense" || typeof to === "object") break;
      if (passCount >= PASSES_MAX) throw outrunByCompaction(topic, "min.compaction.lag.ms");
    }
    if (this.#sharing.isSharedAndChanged) {
      const text =
        `the fold of ${topic} changes one object in place that is the state of several keys: ` +
        "make a new state for each key, as in (state = { items: [] }, record) => ...";
      warnOnce(this.#cluster.environment.logger, { topic }, text);
    }
    this.#published = this.#folded;
    if (this.#snapshots.changeCount > 0) await this.#save();
  }

  async #beginRebuild(): Promise<void> {
    const { topic } = this.#options;
    const message = `the view has missed expired tombstones of ${topic}, so it is being rebuilt`;
    this.#cluster.environment.logger.warn({ topic }, message);
    await this.#snapshots.clear();
    this.#folded = new Folded();
    this.#resumedKeys = 0;
  }

  async #boundsUpTo(
    to: ReplayEnd,
    signal: AbortSignal | undefined,
  ): Promise<readonly ReplayPartition[]> {
    const { topic, partitions } = this.#options;
    const range = {
      topic,
      ...(partitions === undefined ? {} : { partitions }),
      from: { offsets: Object.fromEntries(this.#folded.positions) },
      to,
    };
    const bounds = await resolveBounds(this.#cluster, range, signal);
    this.#checkSameTopic();
    for (const { partition, wantedStart, wantedEnd } of bounds) {
      if (wantedStart > wantedEnd && this.#folded.positions.has(partition)) {
        throw new CodedError(
          "OFFSET_OUT_OF_RANGE",
          `the view has ${topic}/${partition} up to ${wantedStart} and cannot go back to ` +
            `${wantedEnd}: use a different name for the view of the earlier state`,
          { details: { topic, partition, offset: wantedStart, endOffset: wantedEnd } },
        );
      }
    }
    if (typeof to === "object") for (const each of bounds) checkUncompacted(each);
    return bounds;
  }

  #replay(bounds: readonly ReplayPartition[], signal: AbortSignal | undefined): Replay<Key, Value> {
    const { topic, key, value, bufferBytes, onProgress } = this.#options;
    return new Replay<Key, Value>(
      this.#cluster,
      {
        topic,
        ...(key === undefined ? {} : { key }),
        ...(value === undefined ? {} : { value }),
        ...(bufferBytes === undefined ? {} : { bufferBytes }),
        ...(onProgress === undefined ? {} : { onProgress }),
        ...(signal === undefined ? {} : { signal }),
      },
      bounds,
    );
  }

  async #foldPass(
    bounds: readonly ReplayPartition[],
    signal: AbortSignal | undefined,
  ): Promise<PassOutcome> {
    const { positions, compactedToAtStart } = this.#folded;
    for (const { partition, agreedCleanOffset = 0 } of bounds) {
      if (!positions.has(partition)) compactedToAtStart.set(partition, agreedCleanOffset);
    }
    const replay = this.#replay(bounds, signal);
    const hasMissedTombstones = ({ partition }: { readonly partition: number }): boolean =>
      replay.missedTombstonesBelow(partition) > (compactedToAtStart.get(partition) ?? 0);
    let recordCount = 0;
    for await (const batch of replay.batches()) {
      // Checked first, so that no snapshot has a position beyond a missed tombstone.
      if (hasMissedTombstones(batch)) return "missed-tombstones";
      recordCount += batch.count;
      for (const record of batch) this.#apply(record);
      if (this.#isSnapshotDue()) await this.#save();
    }
    if (bounds.some(hasMissedTombstones)) return "missed-tombstones";
    // A range may end with offsets that have no record for `#apply`.
    for (const { partition, wantedStart, wantedEnd, latest } of bounds) {
      const end = Math.max(wantedStart, Math.min(wantedEnd, latest));
      positions.set(partition, Math.max(end, positions.get(partition) ?? 0));
    }
    const hasHoles = recordCount + replay.abortedCount < replay.progress.total;
    return hasHoles && bounds.some(({ isCompacted }) => isCompacted) ? "compacted" : "dense";
  }

  #apply(record: ConsumedRecord<Key, Value>): void {
    const key = this.#keyOf(record);
    if (key !== null) {
      const before = this.#folded.states.get(key);
      const next = this.#options.fold(before, record);
      if (before === undefined) this.#sharing.noteNewKey(next);
      if (next === undefined) this.#folded.states.delete(key);
      else this.#folded.states.set(key, next);
    }
    this.#snapshots.note(key);
    this.#folded.positions.set(record.partition, record.position + 1);
    this.#foldedCount += 1;
  }

  #keyOf(record: ConsumedRecord<Key, Value>): string | null {
    const { keyOf } = this.#options;
    if (keyOf !== undefined) return keyOf(record);
    const bytes = record.keyBytes;
    if (bytes !== null) return viewKeyOf(bytes, decodeUtf8Strict(bytes));
    const where = `${record.topic}/${record.partition} at ${record.position}`;
    throw new CodedError(
      "INVALID_REQUEST",
      `the record of ${where} has no key: pass a keyOf function`,
      {
        details: { topic: record.topic, partition: record.partition, offset: record.position },
      },
    );
  }

  #isSnapshotDue(): boolean {
    return this.#snapshots.changeCount >= (this.#options.snapshotEvery ?? SNAPSHOT_EVERY);
  }

  async #save(): Promise<void> {
    await this.#snapshots.save(this.#topicId, this.#folded.positions, this.#folded.states);
  }

  #checkSameTopic(): void {
    const { topic } = this.#options;
    const known = this.#cluster.cache.topic(topic)?.topicId ?? this.#topicId;
    if (known === this.#topicId) return;
    throw new CodedError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `topic ${topic} was deleted and created again: create a new view of it`,
      { details: { topic } },
    );
  }
}

/** The state at an offset is lost once later records have replaced earlier ones. */
function checkUncompacted(bounds: ReplayPartition): void {
  const { topic, partition, wantedStart, wantedEnd, agreedCleanOffset = 0 } = bounds;
  if (wantedEnd <= wantedStart || wantedEnd >= agreedCleanOffset) return;
  throw new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `${topic}/${partition} is compacted up to ${agreedCleanOffset}, so its state at ${wantedEnd} ` +
      "is gone: read to the end instead",
    { details: { topic, partition, offset: wantedEnd } },
  );
}

function outrunByCompaction(topic: string, setting: string): CodedError {
  return new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `${topic} is compacted faster than the view reads it: raise ${setting}`,
    { details: { topic } },
  );
}
