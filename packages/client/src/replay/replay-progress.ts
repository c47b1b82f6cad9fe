import type { Clock, Timer, Timers } from "@stratalog/base";
import { publicResult } from "../core/public-result.ts";
import { ANY_SIZE, type BatchSize } from "../fetch/core/batch-size.ts";
import type { PartitionRange } from "./core/replay-plan.ts";

/** The progress of a replay in one partition. */
export interface PartitionProgress {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The offset at which the replay started. */
  readonly start: bigint;
  /** Every record before this offset has been read. It advances with each batch or report. */
  readonly position: bigint;
  /** The offset at which the replay stops. */
  readonly end: bigint;
}

/** The progress of a replay. */
export interface ReplayProgress {
  /**
   * How many offsets are finished, including records that `keys` filtered out or compaction
   * removed.
   */
  readonly done: bigint;
  /** How many offsets the replay covers. This is fixed when the replay starts. */
  readonly total: bigint;
  /** The finished share, from 0 to 1. It is 1 for an empty replay. */
  readonly fraction: number;
  /** The progress in each partition. */
  readonly partitions: readonly PartitionProgress[];
}

const INTERVAL_MS = 1_000;
/** Batches grow only while each is read in less than this share of the interval. */
const QUICK_SHARE = 0.01;
/** Reading the clock for every record would slow a quick loop down. */
const RECORDS_PER_CLOCK_READ = 16;

/** Tracks the progress of a replay and reports it at intervals. */
export class ProgressMeter {
  readonly #clock: Clock;
  readonly #timers: Timers | undefined;
  readonly #intervalMs: number;
  readonly #onProgress: ((progress: ReplayProgress) => void) | undefined;
  readonly #ranges = new Map<number, PartitionRange & { position: number }>();
  /** How many partitions have not been read to their end. */
  #unfinishedCount = 0;
  #isFinished = false;
  #reportedMs = Number.NEGATIVE_INFINITY;
  #passedMs = Number.NEGATIVE_INFINITY;
  #joinedMax = 1;
  #recordsUntilClockRead = RECORDS_PER_CLOCK_READ;
  #timer: Timer | undefined;

  constructor(options: {
    readonly clock: Clock;
    /** They must not keep the process running, because a replay may be dropped. */
    readonly timers?: Timers | undefined;
    readonly intervalMs: number | undefined;
    readonly onProgress: ((progress: ReplayProgress) => void) | undefined;
  }) {
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#intervalMs = options.intervalMs ?? INTERVAL_MS;
    this.#onProgress = options.onProgress;
  }

  begin(ranges: readonly PartitionRange[]): void {
    for (const range of ranges) {
      this.#ranges.set(range.partition, { ...range, position: range.start });
      if (range.start < range.end) this.#unfinishedCount++;
    }
    this.#report();
  }

  /** Notes that every record before `position` was read. */
  pass(partition: number, position: number): void {
    const range = this.#ranges.get(partition);
    if (range === undefined || range.position >= range.end) return;
    range.position = Math.min(position, range.end);
    if (position >= range.end) this.#unfinishedCount--;
    if (this.#onProgress === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const wasQuick = nowMs - this.#passedMs < QUICK_SHARE * this.#intervalMs;
    this.#joinedMax = wasQuick ? Math.min(2 * this.#joinedMax, ANY_SIZE.max) : 1;
    this.#passedMs = nowMs;
    if (this.#unfinishedCount === 0) this.finish();
    else if (nowMs - this.#reportedMs >= this.#intervalMs) this.#report();
  }

  /**
   * Whether a loop over single records should call `pass` before its batch ends. The clock is read
   * when the interval's timer has fired, and every few records for a loop that lets no timer run.
   */
  isDueWithinBatch(): boolean {
    if (this.#onProgress === undefined || --this.#recordsUntilClockRead > 0) return false;
    this.#recordsUntilClockRead = RECORDS_PER_CLOCK_READ;
    // Without an interval, there is one report for each batch.
    if (this.#intervalMs === 0 || this.#isFinished) return false;
    return this.#clock.monotonicMs() - this.#reportedMs >= this.#intervalMs;
  }

  /** A reader of batches gets reports only between them, so a slow one gets them as stored. */
  limit(size: BatchSize): BatchSize {
    const isReporting = this.#onProgress !== undefined && this.#unfinishedCount > 0;
    const max = this.#joinedMax;
    return isReporting && !size.isExact && max < size.max ? { ...size, max } : size;
  }

  /** Notes that every partition was read to its end. */
  finish(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#unfinishedCount = 0;
    for (const range of this.#ranges.values()) range.position = range.end;
    this.#report();
  }

  progress(): ReplayProgress {
    let done = 0;
    let total = 0;
    const partitions = [...this.#ranges.values()].map(({ partition, start, position, end }) => {
      done += position - start;
      total += end - start;
      return publicResult({
        partition,
        start: BigInt(start),
        position: BigInt(position),
        end: BigInt(end),
      });
    });
    const fraction = total === 0 ? 1 : done / total;
    return publicResult({ done: BigInt(done), total: BigInt(total), fraction, partitions });
  }

  #report(): void {
    if (this.#onProgress === undefined) return;
    this.#reportedMs = this.#clock.monotonicMs();
    this.#timer?.cancel();
    if (this.#intervalMs > 0 && !this.#isFinished) {
      // A report from the timer itself would show a cursor past a record that is still being handled.
      this.#timer = this.#timers?.after(this.#intervalMs, () => (this.#recordsUntilClockRead = 0));
    }
    this.#onProgress(this.progress());
  }
}
