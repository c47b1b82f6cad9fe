import { assert, machineTimers, sleep } from "@stratalog/base";
import type { ProducerRecord, SendResult } from "@stratalog/client";
import type { TourContext } from "./tour-context.ts";

const INFLIGHT_MAX = 20_000;
const WAIT_MS = 1;

/**
 * Sends with a bounded number of records in flight. The first failure ends the tour: the outcome of
 * that record is unknown, and with it the expected result of a replay.
 */
export class SendWindow {
  readonly #context: Pick<TourContext, "producer" | "signal">;
  #inflightCount = 0;
  #ackedCount = 0;
  #failure: Error | undefined;

  constructor(context: Pick<TourContext, "producer" | "signal">) {
    this.#context = context;
  }

  get ackedCount(): number {
    return this.#ackedCount;
  }

  /** How many records may be sent now. Invariant: 0 <= room. */
  get room(): number {
    return INFLIGHT_MAX - this.#inflightCount;
  }

  send(record: ProducerRecord, onAck: (ack: SendResult) => void = () => {}): void {
    assert(this.room > 0, "a record was sent into a full window");
    this.#inflightCount += 1;
    this.#context.producer
      .send(record)
      .then((ack) => {
        this.#ackedCount += 1;
        onAck(ack);
      })
      .catch((error: unknown) => {
        this.#failure ??= error instanceof Error ? error : new Error(String(error));
      })
      .finally(() => {
        this.#inflightCount -= 1;
      });
  }

  /** Lets acknowledgements arrive: one turn of the event loop, or until there is room. */
  async waitForRoom(): Promise<void> {
    const { signal } = this.#context;
    do {
      await sleep(machineTimers, this.room > 0 ? 0 : WAIT_MS, signal);
      this.throwFailure();
    } while (this.room === 0);
  }

  /** Resolves when every record is acknowledged. */
  async settle(onProgress: () => void = () => {}): Promise<void> {
    const { signal } = this.#context;
    while (this.#inflightCount > 0) {
      await sleep(machineTimers, WAIT_MS, signal);
      this.throwFailure();
      onProgress();
    }
    this.throwFailure();
  }

  throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}
