import { afterPeriod, type Logger, type Timer, type Timers } from "@stratalog/base";
import type { FileSystem } from "../ports/file-system.ts";

/**
 * Interval between checks when little is written. On a full disk the broker deletes a ballast file
 * to free space. This check runs more often than the ballast's, so that producers are refused
 * before they can use that space.
 */
const CHECK_INTERVAL_MS = 250;
/** Interval while nothing is written and so many reserves are free. A write ends it at once. */
const IDLE_INTERVAL_MS = 1_000;
const IDLE_FREE_RESERVES = 16;
/** Producers are accepted again only with an extra 1/8 of the reserve free, to avoid flapping. */
const RESUME_DIVISOR = 8;
/** Below 1/2 of the reserve followers refuse records too: votes and commands have priority. */
const FOLLOWER_DIVISOR = 2;
/** Down to 1/8 they take records that a group waits for. */
const LAST_DIVISOR = 8;
/** A written byte can take disk space twice: in the write-ahead log (WAL) and in a segment. */
const COPIES_PER_BYTE = 2;

/**
 * Monitors the free space of the data directory. Below the reserve, producers are refused. Below
 * half of it, followers refuse records as well. The rest stays free for votes, truncations,
 * retention and checkpoints, which free space.
 *
 * Between two checks it counts the written bytes: a fast disk fills a reserve before the next
 * check.
 */
export class DiskReserve {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #reserveBytes: number;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  #checking: Promise<void> | undefined;
  #isIdle = false;
  #isReached = false;
  #isStopped = false;
  #freeBytes = Number.POSITIVE_INFINITY;
  #writtenBytes = 0;
  #writtenAtCheck = 0;
  #writtenAtTimer = 0;

  constructor(options: {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly diskReserveBytes: number;
    readonly timers: Timers;
    readonly logger: Logger;
  }) {
    this.#fileSystem = options.fileSystem;
    this.#directory = options.directory;
    this.#reserveBytes = options.diskReserveBytes;
    this.#timers = options.timers;
    this.#logger = options.logger;
  }

  /** Whether free space is below the reserve. */
  get isReached(): boolean {
    return this.#isReached;
  }

  /**
   * Whether free space is below half of the reserve, so that followers should refuse records too.
   */
  get isHalfUsed(): boolean {
    return this.#isReached && this.#freeBytes < this.#reserveBytes / FOLLOWER_DIVISOR;
  }

  /** Counts what was written since the last check, because no check follows it here. */
  get isNearlyUsed(): boolean {
    const grownBytes = COPIES_PER_BYTE * (this.#writtenBytes - this.#writtenAtCheck);
    return this.#isReached && this.#freeBytes - grownBytes < this.#reserveBytes / LAST_DIVISOR;
  }

  /** Checks once, then periodically until `stop`. A reserve of 0 disables the checks. */
  async start(): Promise<void> {
    if (this.#reserveBytes === 0) return;
    await this.#check();
    this.#setTimer();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /**
   * Reports the bytes written to the WAL since the store was opened, which soon go to segments as
   * well. Checks at once when they may reach into the reserve, or into its second half.
   */
  wrote(totalBytes: number): void {
    this.#writtenBytes = totalBytes;
    if (this.#reserveBytes === 0 || this.#isStopped || this.isHalfUsed) return;
    if (this.#isIdle) this.#checkAndRepeat();
    const limitBytes = this.#isReached ? this.#reserveBytes / FOLLOWER_DIVISOR : this.#reserveBytes;
    const grownBytes = COPIES_PER_BYTE * (totalBytes - this.#writtenAtCheck);
    if (this.#freeBytes - grownBytes < limitBytes) void this.#check();
  }

  #setTimer(): void {
    if (this.#isStopped) return;
    const isRoomy = this.#freeBytes > IDLE_FREE_RESERVES * this.#reserveBytes;
    this.#isIdle = isRoomy && this.#writtenBytes === this.#writtenAtTimer;
    this.#writtenAtTimer = this.#writtenBytes;
    const intervalMs = this.#isIdle ? IDLE_INTERVAL_MS : CHECK_INTERVAL_MS;
    this.#timer = afterPeriod(this.#timers, intervalMs, () => this.#checkAndRepeat());
  }

  #checkAndRepeat(): void {
    this.#isIdle = false;
    this.#timer?.cancel();
    void this.#check().then(() => this.#setTimer());
  }

  /** Only one check at a time: calls to a file system that does not answer must not pile up. */
  #check(): Promise<void> {
    this.#checking ??= this.#checkNow().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #checkNow(): Promise<void> {
    const written = this.#writtenBytes;
    let freeBytes: number;
    try {
      ({ freeBytes } = await this.#fileSystem.space(this.#directory));
    } catch (error) {
      this.#logger.warn({ error }, "the free space of the data directory is not known");
      return;
    }
    this.#freeBytes = freeBytes;
    this.#writtenAtCheck = written;
    const reserveBytes = this.#reserveBytes;
    const resumeBytes = reserveBytes + Math.floor(reserveBytes / RESUME_DIVISOR);
    const isReached = freeBytes < (this.#isReached ? resumeBytes : reserveBytes);
    if (isReached === this.#isReached) return;
    this.#isReached = isReached;
    const facts = { freeBytes, reserveBytes };
    if (isReached) this.#logger.warn(facts, "the disk is at its reserve: producers are refused");
    else this.#logger.info(facts, "the disk has space again: producers are accepted");
  }
}
