import { PIECE_BYTES_MAX } from "./copy-calls.ts";
import type { Load } from "./load-watch.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** A copy's minimum rate is this plus twice its partition's growth, so that it catches up. */
const FLOOR_BYTES_PER_SECOND = MIB;
const FLOOR_GROWTH_FACTOR = 2;
/** While producers write, copies get this share of the limit, but at least the minimum below. */
const BUSY_SHARE = 1 / 128;
const BUSY_BYTES_PER_SECOND_MIN = 8 * MIB;
/** Calls of `adjust` over which the rate grows back from zero while producers write. */
const RECOVERY_INTERVALS = 20;
/** While producers write, pieces are small, so that syncing one barely delays their syncs. */
const BUSY_PIECE_BYTES = 256 * KIB;
const IDLE_SYNC_BYTES = 32 * MIB;
/** At a low rate pieces shrink, so that a change of the rate takes effect soon. */
const PIECES_PER_SECOND_MIN = 10;
/** How much unused time a copy may make up for in a burst. This compensates for late timers. */
const BUSY_BURST_MS = 2;
const IDLE_BURST_MS = 50;

/**
 * Why copies are slowed: producers are writing, the disk syncs slowly, the event loop is late, or
 * the configured limit is reached.
 */
export type ThrottleCause = "producers" | "disk" | "loop" | "limit";

/**
 * The rate that all copies of replicas into one broker share. Copies fetch their bytes in pieces.
 * The rate follows the load of this broker and of the brokers that it copies from (the sources):
 * - idle, no producer writes: the configured limit.
 * - busy, producers write unhindered: it rises step by step to a small share of the limit.
 * - any other load means that producers are held up: it is halved at each `adjust`.
 *
 * The class has no clock and does no I/O.
 */
export class CopyBudget {
  /** Time that copies have waited, by its cause. */
  readonly throttledMs: Record<ThrottleCause, number> = {
    producers: 0,
    disk: 0,
    loop: 0,
    limit: 0,
  };
  readonly #limit: number;
  readonly #busyLimit: number;
  #rate: number;
  #floor = FLOOR_BYTES_PER_SECOND;
  #isIdle = false;
  #cause: ThrottleCause = "producers";
  /** When the bytes that were granted so far will have been sent at the allowed rate. */
  #paidMs = Number.NEGATIVE_INFINITY;
  /** The same for the throttled copies, at their throttle. */
  #throttlePaidMs = Number.NEGATIVE_INFINITY;
  /** Waiting up to this time is in `throttledMs` already. */
  #countedMs = Number.NEGATIVE_INFINITY;

  constructor(limitBytesPerSecond: number) {
    this.#limit = limitBytesPerSecond;
    const share = Math.max(BUSY_BYTES_PER_SECOND_MIN, this.#limit * BUSY_SHARE);
    this.#busyLimit = Math.min(this.#limit, share);
    this.#rate = this.#busyLimit;
  }

  /** Whether no records arrive, here or at a source. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  get bytesPerSecond(): number {
    return Math.min(this.#limit, Math.max(this.#rate, this.#floor));
  }

  /** Size of the next piece to ask for. */
  get pieceBytes(): number {
    const largest = this.#isIdle ? PIECE_BYTES_MAX : BUSY_PIECE_BYTES;
    return Math.min(largest, Math.ceil(this.bytesPerSecond / PIECES_PER_SECOND_MIN));
  }

  /** Size of the next piece of a copy that may take `throttleBytesPerSecond`. */
  pieceBytesUnder(throttleBytesPerSecond: number): number {
    return Math.min(this.pieceBytes, Math.ceil(throttleBytesPerSecond / PIECES_PER_SECOND_MIN));
  }

  /** Copied bytes after which a sync begins. */
  get syncBytes(): number {
    return this.#isIdle ? IDLE_SYNC_BYTES : BUSY_PIECE_BYTES;
  }

  /** Sets the rate from the last interval's worst load and the growth of each copied partition. */
  adjust(load: Load, growthsBytesPerSecond: readonly number[]): void {
    // Copies share the rate evenly, so each needs the floor of the partition that grows fastest.
    const growth = Math.max(0, ...growthsBytesPerSecond);
    const copies = Math.max(1, growthsBytesPerSecond.length);
    this.#floor = copies * (FLOOR_BYTES_PER_SECOND + FLOOR_GROWTH_FACTOR * growth);
    this.#isIdle = load === "idle";
    if (load === "idle") {
      this.#rate = this.#limit;
    } else if (load === "busy") {
      this.#rate = Math.min(this.#busyLimit, this.#rate + this.#busyLimit / RECOVERY_INTERVALS);
      if (this.#rate === this.#busyLimit) this.#cause = "producers";
    } else {
      this.#rate = Math.min(this.#busyLimit, this.#rate) / 2;
      this.#cause = load;
    }
  }

  /**
   * Grants bytes under the throttle that throttled copies share; returns how long to wait before
   * `take`. The other copies do not wait for them.
   */
  takeThrottled(sizeBytes: number, throttleBytesPerSecond: number, nowMs: number): number {
    const startMs = Math.max(this.#throttlePaidMs, nowMs - IDLE_BURST_MS);
    this.#throttlePaidMs = startMs + (sizeBytes / throttleBytesPerSecond) * 1_000;
    return Math.max(0, startMs - nowMs);
  }

  /** Grants bytes; returns how long to wait before asking for them. */
  take(sizeBytes: number, nowMs: number): number {
    const { bytesPerSecond } = this;
    const startMs = Math.max(this.#paidMs, nowMs - (this.#isIdle ? IDLE_BURST_MS : BUSY_BURST_MS));
    this.#paidMs = startMs + (sizeBytes / bytesPerSecond) * 1_000;
    if (startMs <= nowMs) return 0;
    // Time in which several copies wait counts once.
    const cause = bytesPerSecond === this.#limit ? "limit" : this.#cause;
    this.throttledMs[cause] += startMs - Math.max(nowMs, this.#countedMs);
    this.#countedMs = startMs;
    return startMs - nowMs;
  }
}
