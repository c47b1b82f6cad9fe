/** Runs a few calls at a time, in the order of their arrival. */
export class CallSlots {
  readonly #waiting = new Set<() => void>();
  #freeCount: number;

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** An abort removes a call that waits. One that runs keeps its slot until it ends. */
  async run<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
    if (this.#freeCount > 0) this.#freeCount--;
    else await this.#waitForSlot(signal);
    try {
      return await call();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#freeCount++;
      else next();
    }
  }

  #waitForSlot(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        this.#waiting.delete(begin);
        resolve();
      };
      this.#waiting.add(begin);
      signal.addEventListener("abort", () => {
        if (this.#waiting.delete(begin)) reject(signal.reason);
      });
    });
  }
}
