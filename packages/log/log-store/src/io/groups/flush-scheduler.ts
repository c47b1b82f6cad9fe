import { type Clock, Semaphore, type Timer, type Timers } from "@stratalog/base";
import type { TailBudget } from "../../core/tail-budget.ts";
import type { GroupEntry } from "./group-entry.ts";
import type { FlushOutcome } from "./group-writer.ts";

/**
 * Maximum number of concurrent segment writes, so that the WAL's write always finds a free thread.
 */
const CONCURRENCY = 2;

/**
 * When records are spread over many groups, these groups need a flush at the same time, and their
 * flushes together would delay commits. So each group has its own flush time between half of
 * `flushMs` and all of it. A timer checks for due groups this many times per `flushMs`.
 */
const CHECKS_PER_FLUSH = 8;
/**
 * Groups that one check flushes for their age. With more due, they take turns and gather more for
 * each write. Their frames are durable in the WAL meanwhile.
 */
const DUE_PER_CHECK_MAX = 32;
/** `(group * GOLDEN_RATIO) % 1` spreads consecutive group numbers evenly over [0, 1). */
const GOLDEN_RATIO = 0.618_033_988_75;

/**
 * Pause between two syncs of segments. A commit that arrives while a segment is synced waits for
 * that sync, whose duration hardly depends on its bytes. So segments are synced one by one and
 * rarely. They are still synced before the checkpoint, which would otherwise sync all records of
 * its interval at once.
 */
const SYNC_PAUSE_MS = 100;
const SYNC_BYTES_MIN = 1024 * 1024;
/** With this many unsynced bytes in one group the sync starts without a pause. */
const SYNC_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Decides when frames are written from memory to segments: a group is flushed when it has
 * `flushBytes` pending, about `flushMs` after a change, or, oldest first, while memory is short.
 */
export class FlushScheduler {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #budget: TailBudget;
  readonly #flushBytes: number;
  readonly #flushMs: number;
  readonly #durableBatch: () => number;
  readonly #onFatal: (error: unknown) => void;
  /** Groups with changes that are not yet in segments, oldest first, and when they are due. */
  readonly #dirty = new Map<GroupEntry, number>();
  /** Groups to flush as soon as their changes are durable in the WAL. */
  readonly #urgent = new Set<GroupEntry>();
  readonly #running = new Set<GroupEntry>();
  readonly #syncSemaphore = new Semaphore(1);
  #lastSyncMs = 0;
  #timer: Timer | undefined;
  #isStopped = false;
  /** Whether the last segment write failed because the disk was full. */
  isDiskFull = false;

  constructor(options: {
    readonly clock: Clock;
    readonly timers: Timers;
    readonly budget: TailBudget;
    readonly flushBytes: number;
    readonly flushMs: number;
    readonly durableBatch: () => number;
    readonly onFatal: (error: unknown) => void;
  }) {
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#budget = options.budget;
    this.#flushBytes = options.flushBytes;
    this.#flushMs = options.flushMs;
    this.#durableBatch = options.durableBatch;
    this.#onFatal = options.onFatal;
  }

  /** A group has changes that are not yet in its segments. */
  changed(entry: GroupEntry): void {
    if (!this.#dirty.has(entry)) this.#dirty.set(entry, this.#dueMs(entry));
    if (entry.state.pendingBytes >= this.#flushBytes) this.#urgent.add(entry);
    if (this.#timer === undefined) this.#setTimer();
  }

  /** Starts flushes; called when another WAL batch is durable. */
  pump(): void {
    if (this.#isStopped) return;
    this.#start(this.#urgent);
    // On a full disk only the timer tries again.
    const isTight = this.#budget.pinnedShare > 1 / 2;
    if (isTight && !this.isDiskFull) this.#start(this.#dirty.keys());
  }

  #start(entries: Iterable<GroupEntry>): void {
    const durable = this.#durableBatch();
    for (const entry of entries) {
      if (this.#running.size >= CONCURRENCY) return;
      const oldest = entry.state.oldestPendingBatch;
      if (this.#running.has(entry) || (oldest !== undefined && oldest > durable)) continue;
      this.#urgent.delete(entry);
      this.#running.add(entry);
      this.#flush(entry).catch(this.#onFatal);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #flush(entry: GroupEntry): Promise<void> {
    let outcome: FlushOutcome = "taken";
    try {
      if (!entry.isDropped) outcome = await entry.writer.flush();
      this.isDiskFull = outcome === "full";
    } finally {
      this.#running.delete(entry);
    }
    const { oldestPendingBatch, pendingBytes } = entry.state;
    // After a full disk the group stays dirty, even if a checkpoint has written its frames since.
    // Only another flush clears `isDiskFull`, and no write starts one while records are refused.
    this.#dirty.delete(entry);
    if (outcome === "full" || (oldestPendingBatch !== undefined && !entry.isDropped)) {
      this.#dirty.set(entry, this.#dueMs(entry));
      if (pendingBytes >= this.#flushBytes && !this.isDiskFull) this.#urgent.add(entry);
    }
    this.#budget.trim();
    this.pump();
    if (this.#isSyncDue(entry)) await this.#syncSemaphore.run(() => this.#sync(entry));
  }

  #isSyncDue({ isDropped, writer: { unsyncedBytes } }: GroupEntry): boolean {
    if (isDropped || unsyncedBytes < SYNC_BYTES_MIN) return false;
    const hasPaused = this.#clock.monotonicMs() - this.#lastSyncMs >= SYNC_PAUSE_MS;
    return hasPaused || unsyncedBytes >= SYNC_BYTES_MAX;
  }

  async #sync(entry: GroupEntry): Promise<void> {
    // Another sync may have covered this group in the meantime.
    if (!this.#isSyncDue(entry)) return;
    await entry.writer.syncEarly();
    this.#lastSyncMs = this.#clock.monotonicMs();
  }

  /**
   * When a group's flush is due: after at least half of `flushMs`, and early enough for the timer
   * to notice it within `flushMs`.
   */
  #dueMs({ state: { group } }: GroupEntry): number {
    const share = 0.5 + ((group * GOLDEN_RATIO) % 1) * (0.5 - 1 / CHECKS_PER_FLUSH);
    return this.#clock.monotonicMs() + this.#flushMs * share;
  }

  /** Marks the oldest groups whose flush is due. */
  #markDue(nowMs: number): void {
    let count = 0;
    for (const [entry, dueMs] of this.#dirty) {
      if (dueMs > nowMs) continue;
      this.#urgent.add(entry);
      if (++count === DUE_PER_CHECK_MAX) return;
    }
  }

  #setTimer(): void {
    this.#timer = this.#timers.after(this.#flushMs / CHECKS_PER_FLUSH, () => {
      this.#timer = undefined;
      if (this.#isStopped || this.#dirty.size === 0) return;
      this.#markDue(this.#clock.monotonicMs());
      this.pump();
      this.#setTimer();
    });
  }
}
