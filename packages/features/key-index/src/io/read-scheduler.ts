import type { Timer, Timers } from "@stratalog/base";

/** With more, a short read would queue at the disk behind the long ones. */
const SLOTS_MAX = 4;

interface Waiter {
  readonly recordCount: number;
  readonly start: (hasSlot: boolean) => void;
  timer?: Timer | undefined;
}

/**
 * Lets a few long reads of a broker work at a time, each for one step. A free slot goes alternately
 * to the read with the fewest records left, and to the one that has waited longest. So a shorter
 * read overtakes any number of longer ones, and those still advance.
 */
export class ReadScheduler {
  readonly #timers: Pick<Timers, "after" | "endOfTurn">;
  /** Oldest first. The limit on a listener's open calls bounds their number. */
  readonly #waiting: Waiter[] = [];
  #runningCount = 0;
  #prefersShortest = false;

  constructor(timers: Pick<Timers, "after" | "endOfTurn">) {
    this.#timers = timers;
  }

  /** Resolves with undefined, and does not run `step`, if no slot is free within `waitMs`. */
  async run<T>(
    recordCount: number,
    waitMs: number,
    step: () => Promise<T>,
  ): Promise<T | undefined> {
    if (this.#runningCount < SLOTS_MAX) this.#runningCount++;
    else if (!(await this.#wait(recordCount, waitMs))) return undefined;
    try {
      return await step();
    } finally {
      // Steps over cached records never wait for the disk. Without this pause they would follow each
      // other until all reads are done, and the broker would not see any other request meanwhile.
      this.#timers.endOfTurn(() => this.#passOn());
    }
  }

  #wait(recordCount: number, waitMs: number): Promise<boolean> {
    return new Promise((start) => {
      const waiter: Waiter = { recordCount, start };
      this.#waiting.push(waiter);
      if (waitMs === Infinity) return;
      waiter.timer = this.#timers.after(Math.max(0, waitMs), () => this.#end(waiter, false));
    });
  }

  #passOn(): void {
    let [next] = this.#waiting;
    if (next === undefined) {
      this.#runningCount--;
      return;
    }
    this.#prefersShortest = !this.#prefersShortest;
    for (const waiter of this.#prefersShortest ? this.#waiting : []) {
      if (waiter.recordCount < next.recordCount) next = waiter;
    }
    this.#end(next, true);
  }

  #end(waiter: Waiter, hasSlot: boolean): void {
    this.#waiting.splice(this.#waiting.indexOf(waiter), 1);
    waiter.timer?.cancel();
    waiter.start(hasSlot);
  }
}
