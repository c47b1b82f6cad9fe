import type { BatchRange, BatchRead, CompressedBatches } from "@stratalog/log-store";
import {
  assert,
  type Clock,
  CodedError,
  type DeletedRecords,
  overlapsTimes,
  type TimeRange,
} from "@stratalog/base";
import { baseOffsetOf } from "@stratalog/record-batch";
import { fetchPosition } from "../core/fetch-position.ts";
import { ZONE_BYTES_MIN } from "../core/time-map.ts";
import { withoutAborted } from "../core/without-aborted.ts";
import type { PartitionLimits } from "../partition-config.ts";
import type {
  EpochEnd,
  EpochQuery,
  FetchRequest,
  FetchResult,
  ListedOffset,
  OffsetTarget,
  PartitionBounds,
  PartitionReadRequest,
} from "../ports/partition-service.ts";
import type { RackRoutes } from "../ports/rack-routes.ts";
import { DECODED_BYTES, timesOfBatches, zonesOfRead } from "./batch-times.ts";
import type { Deadlines } from "./deadlines.ts";
import { FetchWaiters } from "./fetch-waiters.ts";
import { findByTime } from "./find-by-time.ts";
import { checkLeader, checkReadyLeader, notLeader, offsetOutOfRange } from "./partition-errors.ts";
import type { Transactions } from "./parts/transactions.ts";
import type { ReadLease } from "./read-lease.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

const NO_BATCHES: readonly Uint8Array[] = [];
/** The form of a read whose batches the broker decodes itself. */
const ALL_BATCHES = {
  isUncommitted: true,
  readerChecks: false,
  mayJoin: false,
  readsBlocks: false,
};

/** Whether a read waits for the archive. One of a session does not: it has other partitions. */
type ArchiveRead = "read" | "peek";

/**
 * The read path of a replica: fetches, waits and offset lookups. Readers never see records at or
 * above the high watermark, and by default none of an open or aborted transaction.
 */
export class Reader {
  readonly #state: ReplicaProgress;
  readonly #transactions: Transactions;
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  readonly #limits: PartitionLimits;
  readonly #waiters: FetchWaiters;
  readonly #lease: ReadLease;
  readonly #racks: RackRoutes | undefined;
  #bounds: PartitionBounds | undefined;

  constructor(options: {
    readonly state: ReplicaProgress;
    readonly transactions: Transactions;
    readonly clock: Clock;
    readonly deadlines: Deadlines;
    readonly limits: PartitionLimits;
    readonly lease: ReadLease;
    readonly racks: RackRoutes | undefined;
  }) {
    this.#lease = options.lease;
    this.#racks = options.racks;
    this.#state = options.state;
    this.#transactions = options.transactions;
    this.#clock = options.clock;
    this.#deadlines = options.deadlines;
    this.#limits = options.limits;
    this.#waiters = new FetchWaiters(options.deadlines, options.limits.fetchWaitersMax);
  }

  get waiterCount(): number {
    return this.#waiters.count;
  }

  /** One object for all reads until a bound moves. */
  get bounds(): PartitionBounds {
    const { highWatermark, stableOffset, startOffset: logStartOffset, replication } = this.#state;
    const { oldestOpen } = this.#transactions;
    const { tombstonesRemovedBelow, agreedCleanOffset } = this.#state.log;
    const leaderEpoch = replication.term;
    const last = this.#bounds;
    const isCurrent =
      last?.highWatermark === highWatermark &&
      last.stableOffset === stableOffset &&
      last.oldestOpen === oldestOpen &&
      last.logStartOffset === logStartOffset &&
      last.leaderEpoch === leaderEpoch &&
      last.tombstonesRemovedBelow === tombstonesRemovedBelow &&
      last.agreedCleanOffset === agreedCleanOffset;
    if (isCurrent) return last;
    this.#bounds = {
      highWatermark,
      stableOffset,
      oldestOpen,
      logStartOffset,
      leaderEpoch,
      tombstonesRemovedBelow,
      agreedCleanOffset,
    };
    return this.#bounds;
  }

  /** Waits up to `maxWaitMs` until `minBytes` can be read. */
  async fetch(request: FetchRequest): Promise<FetchResult> {
    const deadlineMs = this.#clock.monotonicMs() + request.maxWaitMs;
    for (;;) {
      const committedBytes = this.#state.committedBytes;
      const result = await this.#read(request, "read");
      const waitMs = deadlineMs - this.#clock.monotonicMs();
      // A read that left something hit a size limit, so waiting would not help.
      if (result.bytes >= request.minBytes || result.hasMore || waitMs <= 0) return result;
      // A reader that has passed aborted records has no lag, and should know at once.
      if (result.abortedCount > 0) return result;
      const missingBytes = Math.max(1, request.minBytes - result.bytes);
      const targetBytes = committedBytes + missingBytes;
      const { signal } = request;
      // What happened during the read has woken no waiter, so it is checked here.
      checkLeader(this.#state, request.leaderEpoch);
      if (this.#state.committedBytes >= targetBytes) continue;
      if (this.#state.stableOffset > result.bounds.stableOffset) continue;
      const reason = await this.#waiters.wait({ targetBytes, waitMs, signal });
      if (reason === "deadline") return this.#read(request, "read");
    }
  }

  /** Returns the available batches, if any. It waits neither for more nor for the archive. */
  read(request: PartitionReadRequest): FetchResult | Promise<FetchResult> {
    const { times } = request;
    return times === undefined ? this.#readRouted(request) : this.#readByTime(request, times);
  }

  /** Each call takes one step, so a long search neither blocks the session nor looks like an outage. */
  #readByTime(request: PartitionReadRequest, times: TimeRange): FetchResult | Promise<FetchResult> {
    const { offset, leaderEpoch, rack } = request;
    const state = this.#state;
    if (offset < state.startOffset || offset >= state.highWatermark)
      return this.#readRouted(request);
    const step = state.timeMap.stepAt(offset, times, request.maxBytes);
    if (step.kind === "read") {
      if (offset >= readEnd(request, state)) return this.#passUnstable(request, times);
      return this.#readRouted({ ...request, maxBytes: step.maxBytes });
    }
    if (step.kind === "unknown") return this.#mapAndRead(request, times);
    const isFollower =
      !state.isLeader && rack !== undefined && this.#racks?.isOwnRack(rack) === true;
    if (isFollower) this.#lease.check(offset, leaderEpoch);
    else checkLeader(state, leaderEpoch);
    return this.#skipTo(request, Math.min(step.endOffset, state.highWatermark));
  }

  /** Without a look at each batch, a reader would wait for a transaction that has none of its times. */
  async #passUnstable(request: PartitionReadRequest, times: TimeRange): Promise<FetchResult> {
    const read = await this.#readRouted({ ...request, ...ALL_BATCHES, maxBytes: ZONE_BYTES_MIN });
    const wanted = read.batches.find((batch) => overlapsTimes(timesOfBatches([batch]), times));
    const endOffset = wanted === undefined ? read.nextOffset : baseOffsetOf(wanted, 0);
    read.release?.();
    if (endOffset > request.offset) return this.#skipTo(request, endOffset);
    return await this.#readRouted(request);
  }

  #skipTo(request: PartitionReadRequest, nextOffset: number): FetchResult {
    return this.#result(request, { batches: NO_BATCHES, bytes: 0, nextOffset });
  }

  /** The map serves all readers, so it gets the records of open and aborted transactions too. */
  async #mapAndRead(request: PartitionReadRequest, times: TimeRange): Promise<FetchResult> {
    const { offset } = request;
    const read = await this.#readRouted({ ...request, ...ALL_BATCHES, maxBytes: DECODED_BYTES });
    if (read.nextOffset === offset) return read;
    for (const zone of zonesOfRead(offset, read)) this.#state.timeMap.add(zone);
    read.release?.();
    const isKnown = this.#state.timeMap.stepAt(offset, times, 1).kind !== "unknown";
    return await (isKnown ? this.#readByTime(request, times) : this.#readRouted(request));
  }

  #readRouted(request: PartitionReadRequest): FetchResult | Promise<FetchResult> {
    const { rack, offset, leaderEpoch } = request;
    if (rack === undefined || this.#racks === undefined) return this.#read(request, "peek");
    const state = this.#state;
    if (!state.isLeader && this.#racks.isOwnRack(rack)) return this.#readAsFollower(request);
    checkLeader(state, leaderEpoch);
    const isInRange = offset >= state.startOffset && offset <= state.highWatermark;
    const mayRoute = isInRange && state.replication.isLeaderReady;
    const route = mayRoute ? this.#racks.route(rack, offset) : "here";
    if (route === "here") return this.#read(request, "peek");
    const nothing = this.#nothing(request);
    return route === "pending" ? nothing : { ...nothing, readReplica: route };
  }

  /** Serves applied records from this replica's own log, and leaves all else to the leader. */
  #readAsFollower(request: PartitionReadRequest): FetchResult | Promise<FetchResult> {
    const { offset, leaderEpoch } = request;
    this.#lease.check(offset, leaderEpoch);
    const endOffset = readEnd(request, this.#state);
    if (offset >= endOffset) return this.#nothing(request);
    const { forgottenBelow } = this.#state.transactions.aborted;
    const finish = (batches: BatchRead): FetchResult => {
      if (batches.kind === "below-log-start" || this.#hasForgottenAborts(forgottenBelow, offset)) {
        throw notLeader(this.#state);
      }
      return this.#finishLocal(request, batches);
    };
    const read = this.#readLog(request, endOffset);
    if (!(read instanceof Promise)) return finish(read);
    return this.#lease.watch(read).then((late) => {
      // A snapshot may have replaced the aborted ranges during the read.
      this.#lease.check(offset, leaderEpoch);
      if (this.#hasAbortsInBlocks(request, late)) throw notLeader(this.#state);
      return finish(late);
    });
  }

  #readLog(request: PartitionReadRequest, endOffset: number): BatchRead | Promise<BatchRead> {
    const range = this.#rangeOf(request, endOffset);
    if (request.readsBlocks !== true) return this.#state.log.readBatches(range);
    // Every transaction below the stable offset has ended, so no later abort concerns this read.
    const compressedBelow = Math.min(endOffset, this.#firstHiddenOffset(request));
    return this.#state.log.readBatches({ ...range, compressedBelow });
  }

  /** Nothing can be left out of a block, so blocks must end at or below this offset. */
  #firstHiddenOffset({ offset, isUncommitted }: PartitionReadRequest): number {
    if (isUncommitted === true) return Infinity;
    return this.#state.transactions.aborted.firstOffsetFrom(offset);
  }

  /** A snapshot may replace the aborted ranges by which the blocks of a running read were chosen. */
  #hasAbortsInBlocks(request: PartitionReadRequest, read: BatchRead): boolean {
    if (read.kind !== "batches" || read.compressed === undefined) return false;
    return this.#firstHiddenOffset(request) < read.nextOffset;
  }

  #rangeOf(request: PartitionReadRequest, endOffset: number): BatchRange {
    const { offset: fromOffset, readerChecks, mayJoin } = request;
    const maxBytes = Math.min(request.maxBytes, this.#limits.readBytesMax);
    return { fromOffset, endOffset, maxBytes, readerChecks, mayJoin };
  }

  /** The files that were read may have aborted batches whose ranges are forgotten by now. */
  #hasForgottenAborts(forgottenAtStart: number, offset: number): boolean {
    return this.#state.transactions.aborted.forgottenBelow > Math.max(forgottenAtStart, offset);
  }

  /** The result for a reader that has to wait for `onAvailable`. */
  #nothing(request: PartitionReadRequest): FetchResult {
    const nothing = { batches: NO_BATCHES, bytes: 0, nextOffset: request.offset };
    return { ...this.#result(request, nothing), hasMore: false };
  }

  #read(request: PartitionReadRequest, how: ArchiveRead): FetchResult | Promise<FetchResult> {
    checkLeader(this.#state, request.leaderEpoch);
    const { log, transactions } = this.#state;
    const { offset } = request;
    const endOffset = readEnd(request, this.#state);
    const position = fetchPosition(offset, {
      logStartOffset: log.logStartOffset,
      readEndOffset: endOffset,
      logEndOffset: log.nextOffset,
    });
    switch (position) {
      case "below-start":
        return this.#readArchive(request, how);
      case "past-end":
        return this.#confirmPastEnd(offset);
      case "wait":
        return this.#result(request, { batches: NO_BATCHES, bytes: 0, nextOffset: offset });
      case "readable": {
        const read = this.#readLog(request, endOffset);
        if (!(read instanceof Promise)) return this.#finishLocal(request, read);
        const { forgottenBelow } = transactions.aborted;
        return read.then((late) =>
          this.#hasForgottenAborts(forgottenBelow, offset) ||
          this.#hasAbortsInBlocks(request, late) ||
          (late.kind === "below-log-start" && this.#state.archive !== undefined)
            ? this.#read(request, how)
            : this.#finishLocal(request, late),
        );
      }
    }
  }

  /** Archived batches are settled: none belongs to a transaction. */
  #readArchive(
    request: PartitionReadRequest,
    how: ArchiveRead,
  ): FetchResult | Promise<FetchResult> {
    const { archive, startOffset, log } = this.#state;
    const { offset } = request;
    if (archive === undefined || offset < startOffset) {
      // A new leader may not have applied the commands that tell of its archive.
      checkReadyLeader(this.#state, request.leaderEpoch);
      throw offsetOutOfRange(this.#state, offset);
    }
    const read = archive[how](this.#rangeOf(request, log.nextOffset));
    if (read instanceof Promise) return read.then((late) => this.#finish(request, late));
    return read === undefined ? this.#nothing(request) : this.#finish(request, read);
  }

  async listOffset(target: OffsetTarget, leaderEpoch?: number): Promise<ListedOffset> {
    checkLeader(this.#state, leaderEpoch);
    if (target === "earliest") {
      // A new leader waits for its first entry: the command that raised the log start may be
      // committed but not yet applied here.
      if (!this.#state.replication.isLeaderReady) await this.#confirmedEnd();
      return { ...this.#listed({ offset: this.#state.startOffset }), ...this.#deletedRecords() };
    }
    const endOffset = await this.#confirmedEnd();
    if (target === "latest") return this.#listed({ offset: endOffset });
    if (target === "stable") return this.#listed({ offset: this.#state.stableOffset });
    const found = await findByTime(this.#state, target, endOffset, this.#clock.wallMs());
    return this.#listed(found ?? { offset: endOffset });
  }

  endOfEpoch({ epoch, leaderEpoch }: EpochQuery): EpochEnd | undefined {
    checkLeader(this.#state, leaderEpoch);
    return epoch < 0 ? undefined : this.#state.log.endOfEpoch(epoch);
  }

  #deletedRecords(): DeletedRecords {
    const { deleted, startOffset, highWatermark, log, trimmedByMs } = this.#state;
    const deletedTimes = deleted?.spans ?? [];
    const knowsDeletedTimes = (deleted?.offset ?? 0) >= startOffset;
    if (knowsDeletedTimes || startOffset < highWatermark)
      return { deletedTimes, knowsDeletedTimes };
    // No remaining record stands for the deleted ones, so the time by which they were written does.
    // Without it, a quiet partition would fail replays for ever.
    const newest = log.segments().at(-1);
    const writtenMs = newest ? Math.max(newest.createdMs, newest.maxTimestampMs) : trimmedByMs;
    const endMs = Math.floor(Math.min(writtenMs, trimmedByMs)) + 1;
    return { deletedTimes: [-1, endMs, ...deletedTimes], knowsDeletedTimes: true };
  }

  #listed(found: Pick<ListedOffset, "offset" | "timestampMs">): ListedOffset {
    const { log, replication, stableOffset } = this.#state;
    return {
      stableOffset,
      leaderEpoch: replication.term,
      recordEpoch: log.epochOf(found.offset),
      agreedCleanOffset: log.agreedCleanOffset,
      tombstonesRemovedBelow: log.tombstonesRemovedBelow,
      ...found,
    };
  }

  /** Wakes the fetches whose records are now committed. */
  onApplied(): void {
    if (this.#waiters.count > 0) this.#waiters.wakeThrough(this.#state.committedBytes);
  }

  /** A transaction or the leadership has ended: all waiting calls check again. */
  wakeAll(): void {
    this.#waiters.wakeAll();
  }

  /**
   * An offset past the end of the log is out of range only if this replica still leads. A deposed
   * leader that does not know it yet has a shorter log, and a consumer must not be reset for that.
   */
  async #confirmPastEnd(offset: number): Promise<never> {
    await this.#confirmedEnd();
    throw offsetOutOfRange(this.#state, offset);
  }

  /**
   * The high watermark after a quorum has confirmed that this replica leads. It covers all
   * committed records.
   */
  async #confirmedEnd(): Promise<number> {
    const { replication } = this.#state;
    await this.#withConfirmTimeout(replication.confirmLeadership());
    checkLeader(this.#state, undefined);
    return this.#state.highWatermark;
  }

  #withConfirmTimeout<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const deadline = this.#deadlines.add(this.#limits.confirmTimeoutMs, () => {
        const message = `no majority of ${this.#state.name} confirmed its end in time; retry`;
        reject(new CodedError("OFFSET_NOT_AVAILABLE", message));
      });
      work.then(
        (value) => {
          this.#deadlines.remove(deadline);
          resolve(value);
        },
        (error: unknown) => {
          this.#deadlines.remove(deadline);
          reject(CodedError.from(error));
        },
      );
    });
  }

  /** Finishes a read of the log. The archive may be ahead of a new leader's high watermark. */
  #finishLocal(request: PartitionReadRequest, read: BatchRead): FetchResult {
    assert(
      read.kind !== "batches" || read.nextOffset <= this.#state.highWatermark,
      "a read passed the high watermark",
    );
    return this.#finish(request, read);
  }

  #finish(request: PartitionReadRequest, read: BatchRead): FetchResult {
    if (read.kind === "below-log-start") throw offsetOutOfRange(this.#state, request.offset);
    const { transactions } = this.#state;
    const result = this.#result(request, read);
    if (transactions.aborted.count === 0 || request.isUncommitted === true) return result;
    const committed = withoutAborted(result.batches, request.offset, transactions);
    return committed.abortedCount === 0 ? result : { ...result, ...committed };
  }

  #result(
    request: PartitionReadRequest,
    read: {
      readonly batches: readonly Uint8Array[];
      readonly compressed?: CompressedBatches;
      readonly bytes: number;
      readonly nextOffset: number;
      readonly release?: () => void;
    },
  ): FetchResult {
    const { bounds } = this;
    const nextOffset = Math.max(request.offset, read.nextOffset);
    // A search by time goes on beyond the stable offset.
    const endOffset = request.times === undefined ? readEnd(request, bounds) : bounds.highWatermark;
    return {
      batches: read.batches,
      bytes: read.bytes,
      nextOffset,
      abortedCount: 0,
      hasMore: nextOffset < endOffset,
      bounds,
      ...(read.compressed !== undefined && { compressed: read.compressed }),
      ...(read.release !== undefined && { release: read.release }),
    };
  }
}

function readEnd(
  { isUncommitted }: PartitionReadRequest,
  ends: Pick<PartitionBounds, "highWatermark" | "stableOffset">,
): number {
  return isUncommitted === true ? ends.highWatermark : ends.stableOffset;
}
