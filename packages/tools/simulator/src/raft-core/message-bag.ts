import type { Random } from "@stratalog/base";
import type { Message, ReplicaId } from "raft-ts";
import type { SimKernel } from "../kernel/sim-kernel.ts";

export interface BagOptions {
  /** Latency of most messages. */
  readonly latencyMs: readonly [minimum: number, maximum: number];
  /** Longest latency of a late message, which others overtake. */
  readonly lateMs: number;
  readonly latePercent: number;
  readonly lossPercent: number;
  readonly duplicatePercent: number;
}

/** Receives the outcomes of messages. */
export interface BagWorld {
  deliver(message: Message): void;
  /** A message was lost; its sender may learn it. */
  lost(message: Message): void;
}

/** Above all replica ids, so that the two ends of a path fit into one number. */
const IDS_MAX = 64;

/**
 * Messages in flight, like datagrams: lost, late, duplicated, in any order. A path can be cut in
 * one direction alone.
 */
export class MessageBag {
  readonly #kernel: SimKernel;
  readonly #random: Random;
  readonly #world: BagWorld;
  readonly #cut = new Set<number>();
  #options: BagOptions;

  constructor(kernel: SimKernel, options: BagOptions, world: BagWorld) {
    this.#kernel = kernel;
    this.#random = kernel.random.fork("network");
    this.#options = options;
    this.#world = world;
  }

  /** Changes the behaviour of the network. */
  setOptions(options: BagOptions): void {
    this.#options = options;
  }

  /** Drops all messages from `from` to `to`. */
  cut(from: ReplicaId, to: ReplicaId): void {
    this.#cut.add(from * IDS_MAX + to);
  }

  /** Opens all paths again. */
  heal(): void {
    this.#cut.clear();
  }

  send(message: Message): void {
    const { lossPercent, duplicatePercent } = this.#options;
    if (lossPercent > 0 && this.#random.below(100) < lossPercent) {
      this.#world.lost(message);
      return;
    }
    this.#transport(message);
    if (duplicatePercent > 0 && this.#random.below(100) < duplicatePercent) {
      this.#transport(message);
    }
  }

  #transport(message: Message): void {
    const { latencyMs, lateMs, latePercent } = this.#options;
    const isLate = latePercent > 0 && this.#random.below(100) < latePercent;
    const least = latencyMs[0];
    const most = isLate ? lateMs : latencyMs[1];
    this.#kernel.schedule(least + this.#random.fraction() * (most - least), () => {
      const isCut = this.#cut.has(message.from * IDS_MAX + message.to);
      if (isCut) this.#world.lost(message);
      else this.#world.deliver(message);
    });
  }
}
