import type { Timers } from "@stratalog/base";

/** Limits the work in one turn of the event loop, so that timers and I/O run in between. */
export class TurnBudget {
  readonly #max: number;
  #spent = 0;
  #renewal: Promise<void> | undefined;

  constructor(max: number) {
    this.#max = max;
  }

  /** Calls `work` in the first turn that has budget left. `work` must spend before it awaits. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    while (this.#spent >= this.#max) await this.#renewal;
    return work();
  }

  spend(amount: number, timers: Timers): void {
    this.#spent += amount;
    this.#renewal ??= new Promise((resolve) => {
      timers.endOfTurn(() => {
        this.#spent = 0;
        this.#renewal = undefined;
        resolve();
      });
    });
  }
}
