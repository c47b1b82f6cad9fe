import type { Clock } from "@stratalog/base";

/** A broker's uploads that a listing may not show yet: running ones, and those just given up. */
export class UnsettledUploads {
  readonly #clock: Clock;
  readonly #lateMs: number;
  readonly #running = new Set<{ readonly name: string }>();
  /** When each can no longer arrive, the earliest first. */
  readonly #givenUp = new Map<string, number>();

  /** The store may still carry out a request for `lateMs` after it has failed or was aborted. */
  constructor(clock: Clock, lateMs: number) {
    this.#clock = clock;
    this.#lateMs = lateMs;
  }

  /** Runs work that writes the object with this name, or objects in this folder. */
  async during<T>(name: string, work: () => Promise<T>): Promise<T> {
    const upload = { name };
    this.#running.add(upload);
    try {
      return await work();
    } catch (error) {
      this.#givenUp.delete(name);
      this.#givenUp.set(name, this.#clock.monotonicMs() + this.#lateMs);
      throw error;
    } finally {
      this.#running.delete(upload);
      this.#forgetSettled();
    }
  }

  namesUnder(prefixes: readonly string[]): readonly string[] {
    this.#forgetSettled();
    const names = [...[...this.#running].map(({ name }) => name), ...this.#givenUp.keys()];
    return names.filter((name) => prefixes.some((prefix) => name.startsWith(prefix)));
  }

  #forgetSettled(): void {
    for (const [name, settledMs] of this.#givenUp) {
      if (settledMs > this.#clock.monotonicMs()) return;
      this.#givenUp.delete(name);
    }
  }
}
