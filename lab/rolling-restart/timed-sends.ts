import type { Producer } from "@stratalog/client";
import type { Acknowledged } from "../../test/kit/loads/acknowledged-load.ts";

const TICK_MS = 10;
const VALUE_BYTES = 100;

/** Sends records at a steady rate, whatever becomes of the earlier ones, and times each `send`. */
export class TimedSends {
  readonly acknowledged: Acknowledged[] = [];
  readonly failures: string[] = [];
  readonly #timer: NodeJS.Timeout;
  readonly #pending = new Set<Promise<void>>();
  /** The longest `send` by the phase in which it began. */
  readonly #longestMs = new Map<string, number>();
  #sentCount = 0;
  phase = "all run";

  constructor(producer: Producer, topic: string, recordsPerSecond: number) {
    const startMs = performance.now();
    this.#timer = setInterval(() => {
      const dueCount = ((performance.now() - startMs) * recordsPerSecond) / 1_000;
      while (this.#sentCount < dueCount) this.#send(producer, topic);
    }, TICK_MS);
  }

  /** Waits for the records under way. */
  async stop(): Promise<{ sentCount: number; longestMs: ReadonlyMap<string, number> }> {
    clearInterval(this.#timer);
    await Promise.all(this.#pending);
    return { sentCount: this.#sentCount, longestMs: this.#longestMs };
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #send(producer: Producer, topic: string): void {
    const { phase } = this;
    const startMs = performance.now();
    const key = String(this.#sentCount++);
    const value = key.padEnd(VALUE_BYTES);
    const sending = producer
      .send({ topic, key, value })
      .then(({ partition, offset }) => this.acknowledged.push({ partition, offset, value }))
      .catch((error: unknown) => this.failures.push(String(error)))
      .then(() => {
        const tookMs = Math.round(performance.now() - startMs);
        this.#longestMs.set(phase, Math.max(tookMs, this.#longestMs.get(phase) ?? 0));
        this.#pending.delete(sending);
      });
    this.#pending.add(sending);
  }
}
