import { afterPeriod, type Logger, type Timer, type Timers } from "@stratalog/base";
import type { DiskSpace } from "../../core/compression/compression-room.ts";
import { SEGMENT_BYTES_MAX } from "../../core/segment-format.ts";
import type { FileSystem } from "../../ports/file-system.ts";

/** Interval between checks when little is written. */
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
/** With fewer reserves free the disk is low. */
const LOW_FREE_RESERVES = 2;
/** A written byte can take disk space twice: in the write-ahead log (WAL) and in a segment. */
export const COPIES_PER_BYTE = 2;

/**
 * "missed": records that a majority has stored already, so that only this replica waits for them.
 * "awaited": records that hold up a group's commands, because no majority has stored them.
 */
export type RecordUrgency = "missed" | "new" | "awaited";

/**
 * Monitors the free space of the data directory. Below the reserve, producers are refused. Below
 * half of it, followers refuse records as well. The rest stays free for votes, truncations,
 * retention and checkpoints, which free space.
 *
 * A write claims its space when it is accepted. The file system shows it too late: a follower that
 * catches up receives more than a reserve before the first bytes are on its disk.
 *
 * The room that compression needs for a segment counts as claimed too. So records that arrive
 * faster than they are compressed have to wait, and cannot take that room.
 */
export class DiskReserve {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #reserveBytes: number;
  readonly #unwrittenBytes: () => number;
  readonly #compressionBytes: (space: DiskSpace) => number;
  readonly #onLow: () => void;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  #checking: Promise<void> | undefined;
  #isIdle = false;
  #isReached = false;
  #isStopped = false;
  #canCompressionFreeRoom = false;
  /** What is free at least once all accepted writes are on the disk, less the room of compression. */
  #unclaimedBytes = Number.POSITIVE_INFINITY;
  /** All claims since the start. */
  #claimedBytes = 0;
  #claimedAtTimer = 0;

  constructor(options: {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly diskReserveBytes: number;
    /** Disk space that accepted writes have yet to take. */
    readonly unwrittenBytes: () => number;
    /** The room that compression needs; 0 if it cannot free any. */
    readonly compressionBytes: (space: DiskSpace) => number;
    /** Called periodically while the disk is low: what can be freed should be freed now. */
    readonly onLow: () => void;
    readonly timers: Timers;
    readonly logger: Logger;
  }) {
    this.#fileSystem = options.fileSystem;
    this.#directory = options.directory;
    this.#reserveBytes = options.diskReserveBytes;
    this.#unwrittenBytes = options.unwrittenBytes;
    this.#compressionBytes = options.compressionBytes;
    this.#onLow = options.onLow;
    this.#timers = options.timers;
    this.#logger = options.logger;
  }

  /** Whether free space is below the reserve. */
  get isReached(): boolean {
    return this.#isReached;
  }

  /** Whether accepted writes may take the free space below the reserve. */
  get isClaimed(): boolean {
    return this.#unclaimedBytes < this.#reserveBytes;
  }

  /** Whether what can be freed should be freed now. */
  get isLow(): boolean {
    return this.#unclaimedBytes < LOW_FREE_RESERVES * this.#reserveBytes;
  }

  /** Whether enough of the reserve would be left after a claim of so many bytes. */
  hasRoom(urgency: RecordUrgency, bytes: number): boolean {
    return this.#unclaimedBytes - bytes >= this.#reservesLeftBy(urgency) * this.#reserveBytes;
  }

  #reservesLeftBy(urgency: RecordUrgency): number {
    // A replica that catches up would otherwise keep the disk full, and the producers out.
    if (urgency === "missed" && this.#canCompressionFreeRoom) return LOW_FREE_RESERVES;
    return 1 / (urgency === "awaited" ? LAST_DIVISOR : FOLLOWER_DIVISOR);
  }

  /** Asks the file system now. */
  async space(): Promise<DiskSpace> {
    const unwrittenBytes = this.#unwrittenBytes();
    const { freeBytes } = await this.#fileSystem.space(this.#directory);
    return { freeBytes: freeBytes - unwrittenBytes, reserveBytes: this.#reserveBytes };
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

  /** Makes a check that begins after this call. */
  async refresh(): Promise<void> {
    if (this.#reserveBytes === 0) return;
    await this.#checking;
    await this.#check();
  }

  /**
   * Counts disk space that an accepted write may take. Checks at once when that reaches into the
   * reserve, or into its second half.
   */
  claim(bytes: number): void {
    const wasRefusingAll = this.#isReached && !this.hasRoom("new", 0);
    this.#claimedBytes += bytes;
    this.#unclaimedBytes -= bytes;
    if (this.#isStopped || wasRefusingAll) return;
    if (this.#isIdle) this.#checkAndRepeat();
    if (this.#isReached ? !this.hasRoom("new", 0) : this.isClaimed) void this.#check();
  }

  #setTimer(): void {
    if (this.#isStopped) return;
    const isRoomy = this.#unclaimedBytes > IDLE_FREE_RESERVES * this.#reserveBytes;
    this.#isIdle = isRoomy && this.#claimedBytes === this.#claimedAtTimer;
    this.#claimedAtTimer = this.#claimedBytes;
    const intervalMs = this.#isIdle ? IDLE_INTERVAL_MS : CHECK_INTERVAL_MS;
    this.#timer = afterPeriod(this.#timers, intervalMs, () => this.#checkAndRepeat());
  }

  #checkAndRepeat(): void {
    this.#isIdle = false;
    this.#timer?.cancel();
    void this.#check().then(() => {
      if (this.isLow) this.#onLow();
      this.#setTimer();
    });
  }

  /** Only one check at a time: calls to a file system that does not answer must not pile up. */
  #check(): Promise<void> {
    this.#checking ??= this.#checkNow().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #checkNow(): Promise<void> {
    // Read before the file system is asked: a write that ends meanwhile then counts twice, not never.
    const unwrittenBytes = this.#unwrittenBytes();
    const claimedBefore = this.#claimedBytes;
    let freeBytes: number;
    try {
      ({ freeBytes } = await this.#fileSystem.space(this.#directory));
    } catch (error) {
      this.#logger.warn({ error }, "the free space of the data directory is not known");
      // Claims would otherwise add up until every record is refused.
      if (!this.#isReached) this.#unclaimedBytes = Number.POSITIVE_INFINITY;
      return;
    }
    const reserveBytes = this.#reserveBytes;
    const space = { freeBytes: freeBytes - unwrittenBytes, reserveBytes };
    // Compression looks at every segment to answer, which is wasted where any segment has room.
    const isAmple = space.freeBytes > LOW_FREE_RESERVES * reserveBytes + SEGMENT_BYTES_MAX;
    const compressionBytes = isAmple ? 0 : this.#compressionBytes(space);
    this.#canCompressionFreeRoom = compressionBytes > 0;
    this.#unclaimedBytes =
      space.freeBytes - compressionBytes - (this.#claimedBytes - claimedBefore);
    const resumeBytes = reserveBytes + Math.floor(reserveBytes / RESUME_DIVISOR);
    const isReached = freeBytes < (this.#isReached ? resumeBytes : reserveBytes);
    if (isReached === this.#isReached) return;
    this.#isReached = isReached;
    const fields = { freeBytes, reserveBytes };
    if (isReached) this.#logger.warn(fields, "the disk is at its reserve: producers are refused");
    else this.#logger.info(fields, "the disk has space again: producers are accepted");
  }
}
