import type { Clock } from "../ports/clock.ts";
import type { Timer, Timers } from "../ports/timers.ts";

/** The tasks that are due at one time, and the timer that they share. */
interface Slot {
  readonly tasks: Set<() => void>;
  readonly timer: Timer;
}

/** Adds `coalesced` to timers. Tasks that are due at the same time share one timer and one turn. */
export function withCoalescing(timers: Timers, clock: Clock): Timers {
  const slots = new Map<number, Slot>();

  function openSlot(dueMs: number, nowMs: number): Slot {
    const tasks = new Set<() => void>();
    const timer = timers.after(dueMs - nowMs, () => {
      slots.delete(dueMs);
      for (const task of tasks) task();
    });
    const slot = { tasks, timer };
    slots.set(dueMs, slot);
    return slot;
  }

  function coalesced(periodMs: number, task: () => void): Timer {
    const nowMs = clock.monotonicMs();
    const dueMs = (Math.floor(nowMs / periodMs) + 1) * periodMs;
    const slot = slots.get(dueMs) ?? openSlot(dueMs, nowMs);
    // The same function may be scheduled twice.
    const entry = (): void => task();
    slot.tasks.add(entry);
    return {
      cancel() {
        slot.tasks.delete(entry);
        if (slot.tasks.size > 0 || slots.get(dueMs) !== slot) return;
        slot.timer.cancel();
        slots.delete(dueMs);
      },
    };
  }

  return { ...timers, coalesced };
}
