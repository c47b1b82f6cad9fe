import type { Time } from "@stratalog/base";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import type { SpareMemory } from "./memory-budget.ts";
import type { OpenReplay } from "./open-replay.ts";

/**
 * The replays of one token that wait for their callers' next pages. Brokers send whole batches, so
 * a new replay for each page would fetch a large batch once for every page that it fills.
 */
export class KeptReplays {
  readonly #time: Time;
  readonly #memory: SpareMemory;
  /** Each function ends a wait, and returns its replay. */
  readonly #waiting = new Map<string, () => OpenReplay>();

  constructor(time: Time, memory: SpareMemory) {
    this.#time = time;
    this.#memory = memory;
  }

  /** Keeps a replay until it is taken, its time is up, or requests need its memory. */
  keep(place: string, replay: OpenReplay, sizeBytes: number): void {
    const { clock, timers } = this.#time;
    // The waits add up, or a slow caller could get records long after their erasure.
    const leftMs = GATEWAY_LIMITS.keptMs - replay.keptMs;
    if (leftMs <= 0 || this.#waiting.has(place)) return replay.close();
    const startMs = clock.monotonicMs();
    const holder = { sizeBytes, drop: () => this.take(place)?.close() };
    const timer = timers.after(leftMs, holder.drop);
    this.#waiting.set(place, () => {
      timer.cancel();
      this.#memory.remove(holder);
      replay.keptMs += clock.monotonicMs() - startMs;
      return replay;
    });
    this.#memory.add(holder);
  }

  /** The replay that has stopped at a place, if there is one. It now belongs to the caller. */
  take(place: string): OpenReplay | undefined {
    const endWait = this.#waiting.get(place);
    this.#waiting.delete(place);
    return endWait?.();
  }
}
