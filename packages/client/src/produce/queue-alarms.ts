import type { Timer } from "@stratalog/base";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { ClientEnvironment } from "../ports/environment.ts";

/** Wakes partition queues after a delay; each has at most one pending alarm, the earliest. */
export class QueueAlarms {
  readonly #environment: ClientEnvironment;
  readonly #wake: (queue: PartitionQueue) => void;
  readonly #dueMs = new Map<PartitionQueue, number>();
  readonly #timers = new Set<Timer>();

  constructor(environment: ClientEnvironment, wake: (queue: PartitionQueue) => void) {
    this.#environment = environment;
    this.#wake = wake;
  }

  wakeAfter(queue: PartitionQueue, delayMs: number): void {
    if (delayMs <= 0) {
      this.#wake(queue);
      return;
    }
    const { clock, timers } = this.#environment;
    const dueMs = clock.monotonicMs() + delayMs;
    const knownDueMs = this.#dueMs.get(queue);
    if (knownDueMs !== undefined && knownDueMs <= dueMs) return;
    this.#dueMs.set(queue, dueMs);
    const timer = timers.after(delayMs, () => {
      this.#timers.delete(timer);
      if (this.#dueMs.get(queue) === dueMs) this.#dueMs.delete(queue);
      this.#wake(queue);
    });
    this.#timers.add(timer);
  }

  /** Cancels all timers, which would otherwise keep the process running. */
  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    this.#dueMs.clear();
  }
}
