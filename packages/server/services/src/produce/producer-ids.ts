import type { BrokerId } from "@stratalog/base";
import type { Controller } from "../ports/cluster.ts";

/**
 * Assigns producer ids from blocks that the controller allocates to this broker. No id is assigned
 * twice, even after a crash.
 */
export class ProducerIds {
  readonly #brokerId: BrokerId;
  readonly #controller: Controller;
  /** The ids from here to `#end` are allocated to this broker and not yet assigned. */
  #next = 0;
  #end = 0;
  #allocation: Promise<void> | undefined;

  constructor(brokerId: BrokerId, controller: Controller) {
    this.#brokerId = brokerId;
    this.#controller = controller;
  }

  /** Rejects with the controller's error when a new block is needed and not available. */
  async next(options: { readonly timeoutMs: number }): Promise<number> {
    while (this.#next >= this.#end) {
      // Concurrent callers share one block.
      this.#allocation ??= this.#allocate(options.timeoutMs);
      await this.#allocation;
    }
    return this.#next++;
  }

  async #allocate(timeoutMs: number): Promise<void> {
    try {
      const command = { type: "allocate-producer-ids", brokerId: this.#brokerId } as const;
      const block = await this.#controller.submit(command, { timeoutMs });
      this.#next = block.firstProducerId;
      this.#end = block.firstProducerId + block.count;
    } finally {
      this.#allocation = undefined;
    }
  }
}
