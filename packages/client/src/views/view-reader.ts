import { CodedError, messageOf } from "@stratalog/base";
import { askForTopic } from "../admin/topic-changes.ts";
import type { ReplayPartition } from "../replay/core/replay-plan.ts";
import type { ReadGoal } from "../core/written.ts";
import type { Cluster } from "../connection/cluster.ts";
import { ANY_SIZE, AS_STORED, type BatchSize } from "../fetch/core/batch-size.ts";
import { isMissedTombstones } from "../fetch/core/missed-tombstones.ts";
import { checkGoals, wholeTopic } from "../replay/newest-topic.ts";
import type { ReplayEnd, ReplayOptions } from "../replay/replay-options.ts";
import { resolveBounds } from "../replay/replay-ranges.ts";
import { TopicReader } from "../replay/topic-reader.ts";
import { isOutage, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import { isLastingFailure } from "../states/fold-text.ts";
import { firstRecordsError, isLossChosen, lacksFirstRecords } from "./core/first-records.ts";
import type { MaterializeOptions } from "./materialize-options.ts";
import { type ViewedTopic, ViewSnapshots } from "./view-snapshots.ts";
import { type StatesOwner, ViewStates } from "./view-states.ts";

/** How often one refresh begins again from the start. */
const REBUILDS_MAX = 3;
/** How often one refresh moves its end, because compaction has overtaken it. */
const PASSES_MAX = 20;

/**
 * The end of one pass over the new records. "dense": each offset had its record, or was aborted.
 * "compacted": some were removed.
 */
type PassOutcome = "dense" | "compacted";

interface ReaderOwner extends StatesOwner {
  /** The published states now include every record of the partition below `end`. */
  onReached(partition: number, end: number): void;
}

/** Brings the states of a view up to date from its snapshot and its topic. One call at a time. */
export class ViewReader<State, Key, Value> {
  readonly states: ViewStates<State, Key, Value>;
  readonly #cluster: Cluster;
  readonly #options: MaterializeOptions<State, Key, Value>;
  readonly #owner: ReaderOwner;
  readonly #snapshots: ViewSnapshots<State>;
  #topic: ViewedTopic = { topicId: "", origin: "" };
  #isFollowing = false;

  constructor(
    cluster: Cluster,
    options: MaterializeOptions<State, Key, Value>,
    owner: ReaderOwner,
  ) {
    this.#cluster = cluster;
    this.#options = options;
    this.#owner = owner;
    this.#snapshots = new ViewSnapshots(options, cluster.environment, owner.scope);
    this.states = new ViewStates(options, this.#snapshots, owner);
  }

  /** Builds the view from its snapshot and the records up to `to`. */
  async start(to: ReplayEnd, signal: AbortSignal | undefined): Promise<void> {
    await this.#load();
    try {
      await this.catchUp(to, signal);
    } catch (error) {
      const canResume = this.#snapshots.isReplacing && !this.states.isPublished;
      if (!canResume || this.#owner.scope.isClosed || !isLastingFailure(error)) throw error;
      this.#snapshots.giveUpReplacing(error);
      this.states.beginRebuild();
      await this.start(to, signal);
    }
  }

  /** Loads the snapshot, if there is one for this origin and this fold. */
  async #load(): Promise<void> {
    const { topic, signal } = this.#options;
    const { folded } = this.states;
    const known = await wholeTopic(this.#cluster, topic, signal);
    this.#topic = known;
    const positions = await this.#snapshots.load(known, folded.states, {
      boundsOf: async (wanted) => {
        // A restored topic may have fewer partitions than the snapshot.
        const partitions = wanted.filter((partition) => partition < known.leaders.length);
        return partitions.length === 0 ? [] : await this.bounds({ partitions }, signal);
      },
      findLost: (bounds) => this.#findLost(bounds, signal),
      checkBuild: async () => await this.#checkFirstRecords(await this.bounds({}, signal), signal),
    });
    for (const [partition, offset] of positions) folded.positions.set(partition, offset);
    this.states.resumedKeys = folded.states.size;
  }

  /** Throws if a write has another origin than the view. Either of them may be the outdated one. */
  async checkOrigins(goals: readonly ReadGoal[], signal: AbortSignal | undefined): Promise<void> {
    const others = goals.filter(
      ({ origin }) => origin !== undefined && origin !== this.#topic.origin,
    );
    if (others.length === 0) return;
    await checkGoals(this.#cluster, others, signal);
    this.#checkSameTopic();
  }

  /** Looks up a range, by default in the view's partitions. */
  async bounds(
    range: Pick<ReplayOptions, "from" | "to" | "partitions">,
    signal: AbortSignal | undefined,
  ): Promise<readonly ReplayPartition[]> {
    const { topic, partitions } = this.#options;
    const options = { topic, ...(partitions && { partitions }), ...range };
    const bounds = await this.#owner.scope.race(resolveBounds(this.#cluster, options, signal));
    this.#checkSameTopic();
    return bounds;
  }

  /** Applies the records up to `to`. */
  async catchUp(to: ReplayEnd, signal: AbortSignal | undefined): Promise<void> {
    const { topic } = this.#options;
    for (let rebuildCount = 0, passCount = 1; ; passCount++) {
      const bounds = await this.#boundsUpTo(to, signal);
      const outcome = await this.#foldPass(bounds, signal).catch((error: unknown) => {
        if (isMissedTombstones(error)) return "missed-tombstones";
        if (this.#hasLostItsStart(error) && rebuildCount++ < REBUILDS_MAX) return "expired";
        throw error;
      });
      if (outcome === "expired") {
        await this.#beginRebuild("expired records");
        continue;
      }
      if (outcome === "missed-tombstones") {
        if (rebuildCount++ === REBUILDS_MAX) throw outrunByCompaction(topic, "delete.retention.ms");
        await this.#beginRebuild("expired tombstones");
        continue;
      }
      // Compaction may have removed a key's record in favour of one beyond the end of the pass.
      // So the view is complete only after a pass that lacked no record.
      if (outcome === "dense" || typeof to === "object") break;
      if (passCount >= PASSES_MAX) throw outrunByCompaction(topic, "min.compaction.lag.ms");
    }
    this.states.publish();
    for (const [partition, end] of this.states.folded.positions) {
      this.#owner.onReached(partition, end);
    }
    await this.save();
  }

  /** Applies new records until the view closes or fails, however long the brokers are down. */
  async follow(): Promise<never> {
    const { scope } = this.#owner;
    this.#isFollowing = true;
    for (;;) {
      try {
        if (!this.states.isPublished) await this.catchUp("end", scope.signal);
        await this.#followUntilOvertaken();
        // What is left of a batch may be half of it, so the old states stay until all is read.
        await this.#beginRebuild("compacted records");
      } catch (error) {
        if (!isOutage(error)) throw error;
        await scope.sleep(OUTAGE_PAUSE_MS);
      }
    }
  }

  /** Saves a snapshot if anything has changed. It is only a cache, so a live view outlasts a failure. */
  async save(): Promise<void> {
    const { positions, states } = this.states.folded;
    try {
      await this.#snapshots.save(this.#topic, positions, states);
    } catch (error) {
      if (!this.#isFollowing) throw error;
      const { topic } = this.#options;
      const message = `a snapshot of the view of ${topic} was not saved: ${messageOf(error)}`;
      this.#cluster.environment.logger.warn({ topic }, message);
    }
  }

  /** Returns when compaction has removed records before the view could read them. */
  async #followUntilOvertaken(): Promise<void> {
    const { signal } = this.#owner.scope;
    const { topic } = this.#options;
    const { positions } = this.states.folded;
    const reader = this.#open(this.#boundsAtPositions(topic), {});
    /** By partition: the offsets without a record, except those known not to be compaction's. */
    const holeCounts = new Map<number, number>();
    try {
      this.#checkSameTopic();
      for (;;) {
        const batch = reader.take(AS_STORED) ?? (await reader.nextLive(AS_STORED));
        const { partition } = batch.feed;
        const position = positions.get(partition) ?? 0;
        const holeCount = (holeCounts.get(partition) ?? 0) + batch.end - position - batch.count;
        const abortedCount = reader.feeds.get(partition)?.abortedCount ?? 0;
        if (holeCount > abortedCount) {
          const bounds = await this.bounds({}, signal);
          if (bounds.some(({ isCompacted }) => isCompacted)) return;
        }
        holeCounts.set(partition, Math.min(holeCount, abortedCount));
        const applying = this.states.apply(batch);
        if (applying !== undefined) await applying;
        this.#owner.onReached(partition, batch.end);
        if (this.#snapshots.isDue) await this.save();
      }
    } catch (error) {
      if (!isMissedTombstones(error)) throw error;
    } finally {
      reader.scope.close();
    }
  }

  /** Empty ranges, so that following starts without a request. */
  #boundsAtPositions(topic: string): readonly ReplayPartition[] {
    const { positions } = this.states.folded;
    const { partitions } = this.#options;
    const all = Array.from({ length: Math.max(...positions.keys()) + 1 }, (_none, at) => at);
    return [...new Set(partitions ?? all)].map((partition) => {
      const at = positions.get(partition) ?? 0;
      return { topic, partition, wantedStart: at, wantedEnd: at, earliest: at, latest: at };
    });
  }

  /** Whether retention has overtaken a build from the oldest record, which can begin again. */
  #hasLostItsStart(error: unknown): boolean {
    const { isPublished, resumedKeys } = this.states;
    if (isPublished || resumedKeys > 0 || this.#snapshots.isReplacing) return false;
    if (!CodedError.is(error)) return false;
    const { offset, logStartOffset } = error.details;
    return Number(offset) < Number(logStartOffset);
  }

  async #beginRebuild(missed: string): Promise<void> {
    const { topic } = this.#options;
    const message = `the view has missed ${missed} of ${topic}, so it is being rebuilt`;
    this.#cluster.environment.logger.warn({ topic }, message);
    await this.#snapshots.clear();
    this.states.beginRebuild();
  }

  async #boundsUpTo(
    to: ReplayEnd,
    signal: AbortSignal | undefined,
  ): Promise<readonly ReplayPartition[]> {
    const { positions } = this.states.folded;
    const bounds = await this.bounds(
      { from: { offsets: Object.fromEntries(positions) }, to },
      signal,
    );
    for (const { topic, partition, wantedStart, wantedEnd } of bounds) {
      if (wantedStart > wantedEnd && positions.has(partition)) {
        throw new CodedError(
          "OFFSET_OUT_OF_RANGE",
          `the view has ${topic}/${partition} up to ${wantedStart} and cannot go back to ` +
            `${wantedEnd}: use a different name for the view of the earlier state`,
          { details: { topic, partition, offset: wantedStart, endOffset: wantedEnd } },
        );
      }
    }
    const unread = bounds.filter(({ partition }) => !positions.has(partition));
    await this.#checkFirstRecords(unread, signal);
    if (typeof to === "object") for (const each of bounds) checkUncompacted(each);
    return bounds;
  }

  /** Throws if a fold from these partitions' starts would lack records, unless that was chosen. */
  async #checkFirstRecords(
    bounds: readonly ReplayPartition[],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const lacking = bounds.filter(lacksFirstRecords);
    const [first] = lacking;
    if (first === undefined) return;
    // A snapshot that was to be replaced has become the only copy of these records.
    if (this.#snapshots.isReplacing) throw firstRecordsError(first);
    if (this.#options.from === "earliest") return;
    const lost = await this.#findLost(lacking, signal);
    if (lost !== undefined) throw firstRecordsError(lost);
  }

  async #findLost(
    bounds: readonly ReplayPartition[],
    signal: AbortSignal | undefined,
  ): Promise<ReplayPartition | undefined> {
    const asking = askForTopic(this.#cluster, this.#options.topic, signal);
    const { config } = await this.#owner.scope.race(asking);
    return bounds.find((each) => !isLossChosen(config, each));
  }

  #open(
    bounds: readonly ReplayPartition[],
    further: Pick<ReplayOptions, "signal" | "onProgress">,
  ): TopicReader<Key, Value> {
    const { topic, partitions, key, value, bufferBytes } = this.#options;
    const options = {
      topic,
      ...(partitions && { partitions }),
      ...(key && { key }),
      ...(value && { value }),
      ...(bufferBytes !== undefined && { bufferBytes }),
      ...further,
    };
    const { scope } = this.#owner;
    const { compactedToAtStart } = this.states.folded;
    const fixed = bounds.map((each) => {
      return { ...each, compactedTo: compactedToAtStart.get(each.partition) ?? 0 };
    });
    return new TopicReader(this.#cluster, options, { scope, fixed, wantsHoles: true });
  }

  async #foldPass(
    bounds: readonly ReplayPartition[],
    signal: AbortSignal | undefined,
  ): Promise<PassOutcome> {
    const { onProgress } = this.#options;
    const { positions, compactedToAtStart } = this.states.folded;
    for (const { partition, agreedCleanOffset = 0 } of bounds) {
      if (!positions.has(partition)) compactedToAtStart.set(partition, agreedCleanOffset);
    }
    const reader = this.#open(bounds, { signal, ...(onProgress && { onProgress }) });
    let knownCount = 0;
    try {
      for (;;) {
        const size = this.#passSize();
        const batch = reader.take(size) ?? (await reader.nextStored(size));
        if (batch === undefined) break;
        knownCount += batch.count;
        const applying = this.states.apply(batch);
        if (applying !== undefined) await applying;
        if (this.#snapshots.isDue) await this.save();
      }
    } finally {
      reader.scope.close();
    }
    for (const { abortedCount } of reader.feeds.values()) knownCount += abortedCount;
    // A snapshot needs the positions of quiet partitions too, to notice their expired records.
    const hasQuiet = bounds.some(({ partition }) => !positions.has(partition));
    if (hasQuiet && this.states.folded.states.size > 0) this.#snapshots.note([], 0);
    // A range may end with offsets that have no record.
    for (const { partition, wantedStart, wantedEnd, latest } of bounds) {
      const end = Math.max(wantedStart, Math.min(wantedEnd, latest));
      positions.set(partition, Math.max(end, positions.get(partition) ?? 0));
    }
    const hasHoles = knownCount < reader.meter.progress().total;
    return hasHoles && bounds.some(({ isCompacted }) => isCompacted) ? "compacted" : "dense";
  }

  /**
   * Listeners and folds can see where a batch ends once the states are published. Until then,
   * stored batches are folded together, as far as the next snapshot.
   */
  #passSize(): BatchSize {
    if (this.states.isPublished) return AS_STORED;
    const max = this.#snapshots.recordsUntilDue;
    return max < ANY_SIZE.max ? { ...ANY_SIZE, max } : ANY_SIZE;
  }

  #checkSameTopic(): void {
    const { topic } = this.#options;
    const known = this.#cluster.cache.topic(topic) ?? this.#topic;
    if (known.origin === this.#topic.origin) return;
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
