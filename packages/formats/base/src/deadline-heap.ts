import { present } from "./assert.ts";
import { type DueEntry, DueQueue } from "./due-queue.ts";
import type { Clock } from "./ports/clock.ts";
import type { Timer, Timers } from "./ports/timers.ts";

interface Scheduled<K> {
  dueMs: number;
  /** The key's entry in the queue; never due after `dueMs`. */
  entry: DueEntry<K>;
}

/** A timer that is late by this much shows that the whole process was blocked. */
const STALL_MS = 1_000;
/** Time to read messages that arrived while the process was blocked. */
const STALL_GRACE_MS = 5_000;

/**
 * Deadlines by key, behind one timer. Every heartbeat extends a deadline, so extending only changes
 * `dueMs`: the entry comes up at its old time and is queued again with the new one.
 *
 * A blocked process (stopped, swapped out, a busy event loop) reads no heartbeats. Deadlines that
 * passed meanwhile are extended by `STALL_GRACE_MS`, so that the unread heartbeats still count.
 */
export class DeadlineHeap<K> {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #onDue: (key: K) => void;
  readonly #scheduled = new Map<K, Scheduled<K>>();
  readonly #queue = new DueQueue<K>();
  #timer: Timer | undefined;
  #timerMs = Number.POSITIVE_INFINITY;

  /** `onDue` is called once per deadline, after the deadline was removed. */
  constructor(options: {
    readonly clock: Clock;
    readonly timers: Timers;
    readonly onDue: (key: K) => void;
  }) {
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#onDue = options.onDue;
  }

  get size(): number {
    return this.#scheduled.size;
  }

  has(key: K): boolean {
    return this.#scheduled.has(key);
  }

  /** Milliseconds until a key's deadline; undefined without one. */
  leftMs(key: K): number | undefined {
    const scheduled = this.#scheduled.get(key);
    return scheduled && Math.max(0, scheduled.dueMs - this.#clock.monotonicMs());
  }

  /** Sets or moves a key's deadline to `delayMs` from now. */
  set(key: K, delayMs: number): void {
    const dueMs = this.#clock.monotonicMs() + delayMs;
    const known = this.#scheduled.get(key);
    if (known !== undefined && dueMs >= known.entry.dueMs) {
      known.dueMs = dueMs;
      return;
    }
    this.delete(key);
    this.#scheduled.set(key, { dueMs, entry: this.#queue.add(dueMs, key) });
    this.#arm();
  }

  delete(key: K): void {
    const known = this.#scheduled.get(key);
    if (known === undefined) return;
    this.#queue.remove(known.entry);
    this.#scheduled.delete(key);
  }

  clear(): void {
    this.#scheduled.clear();
    this.#queue.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerMs = Number.POSITIVE_INFINITY;
  }

  #arm(): void {
    const { first } = this.#queue;
    if (first === undefined || first.dueMs >= this.#timerMs) return;
    this.#timer?.cancel();
    this.#timerMs = first.dueMs;
    const delayMs = Math.max(0, first.dueMs - this.#clock.monotonicMs());
    this.#timer = this.#timers.after(delayMs, () => this.#run());
  }

  #run(): void {
    const nowMs = this.#clock.monotonicMs();
    const isStalled = nowMs - this.#timerMs > STALL_MS;
    this.#timer = undefined;
    this.#timerMs = Number.POSITIVE_INFINITY;
    const due: K[] = [];
    for (let first = this.#queue.first; first !== undefined; first = this.#queue.first) {
      if (first.dueMs > nowMs) break;
      this.#queue.remove(first);
      const key = first.value;
      const scheduled = present(this.#scheduled.get(key), "the deadline of a queued key");
      if (isStalled) scheduled.dueMs = Math.max(scheduled.dueMs, nowMs + STALL_GRACE_MS);
      if (scheduled.dueMs > nowMs) {
        scheduled.entry = this.#queue.add(scheduled.dueMs, key);
      } else {
        this.#scheduled.delete(key);
        due.push(key);
      }
    }
    this.#arm();
    for (const key of due) this.#onDue(key);
  }
}
