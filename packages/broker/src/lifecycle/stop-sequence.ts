import { assert, type Logger } from "@stratalog/base";

/**
 * Stops a broker's components in one fixed order, which is not the reverse of the start. Each
 * adds its step when it starts. A failed step does not keep the others from running.
 */
export class StopSequence<Step extends string> {
  readonly #order: readonly Step[];
  readonly #logger: Logger;
  readonly #steps = new Map<Step, () => Promise<void> | void>();

  constructor(order: readonly Step[], logger: Logger) {
    this.#order = order;
    this.#logger = logger;
  }

  add(step: Step, stop: () => Promise<void> | void): void {
    assert(!this.#steps.has(step), () => `two ways to stop: ${step}`);
    this.#steps.set(step, stop);
  }

  /** Runs each added step once, then rejects with the first failure, if any. */
  async run(): Promise<void> {
    const failures: unknown[] = [];
    for (const step of this.#order) {
      const stop = this.#steps.get(step);
      this.#steps.delete(step);
      if (stop === undefined) continue;
      this.#logger.debug({ step }, "stopping");
      try {
        await stop();
      } catch (error) {
        this.#logger.error({ err: error, step }, "a component did not stop cleanly");
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
  }
}
