import type { BrokerId, Logger } from "@stratalog/base";
import { HELLO_RUNS_MAX, type PeerHello } from "@stratalog/raft-host";
import { type Confirmation, showsLess, supersedes } from "./confirmation.ts";
import { olderCopyRefusal } from "./older-copies.ts";

export interface WitnessOptions {
  readonly self: BrokerId;
  readonly incarnation: string;
  readonly logger: Logger;
  /** The hello has changed, or connected peers may have to be refused now. */
  onFinding(): void;
}

/**
 * Remembers what each other broker has confirmed (its mark), and refuses one that returns with
 * less. These marks are from this run, so no restore of the whole cluster can explain a refusal.
 *
 * A refusal alone would leave the older copy free to form a majority with a broker that was away.
 * So the hello names it, and a broker that finds itself named refuses all peers.
 */
export class Witness {
  readonly #options: WitnessOptions;
  readonly #marks = new Map<number, Confirmation>();
  /** The refused incarnation of each broker. */
  readonly #refused = new Map<BrokerId, string>();
  /** The incarnation of each broker that refuses this one. */
  readonly #refusing = new Map<BrokerId, string>();
  /** The hello with which each broker was last accepted. */
  readonly #accepted = new Map<number, PeerHello>();

  constructor(options: WitnessOptions) {
    this.#options = options;
  }

  get marks(): readonly Confirmation[] {
    return [...this.#marks.values()];
  }

  /** The field of this broker's hello. */
  get rolledBack(): PeerHello["rolledBack"] {
    return this.#refused.size === 0
      ? undefined
      : [...this.#refused.values()].slice(-HELLO_RUNS_MAX);
  }

  /** Takes a peer's own confirmation, or a mark that it passes on. */
  hear(from: BrokerId, next: Confirmation): void {
    if (next.brokerId === this.#options.self) return;
    const held = this.#marks.get(next.brokerId);
    const isOwnWord = next.brokerId === from;
    const isTaken =
      held === undefined ||
      (held.directoryId === next.directoryId ? supersedes(next, held) : isOwnWord);
    if (!isTaken) return;
    this.#marks.set(next.brokerId, next);
    if (isOwnWord) return;
    const accepted = this.#accepted.get(next.brokerId);
    const isExposed = accepted !== undefined && showsLess(accepted, next);
    if (isExposed) this.#accepted.delete(next.brokerId);
    if (isExposed || next.incarnation !== held?.incarnation) this.#options.onFinding();
  }

  /** Drops what older copies confirmed here before a peer exposed them. */
  forget(rolledBack: readonly string[]): void {
    for (const [broker, { incarnation }] of this.#marks) {
      if (rolledBack.includes(incarnation)) this.#marks.delete(broker);
    }
  }

  /** Why a peer is refused; undefined when it is accepted. */
  check(hello: PeerHello): string | undefined {
    this.#noteRefusing(hello);
    if (this.#refusing.size > 0) return olderCopyRefusal(this.#options.self);
    const { brokerId: peer, incarnation } = hello;
    const mark = this.#marks.get(peer);
    if (mark === undefined || !showsLess(hello, mark)) {
      this.#accepted.set(peer, hello);
      return undefined;
    }
    const refusal = olderCopyRefusal(peer);
    if (this.#refused.get(peer) !== incarnation) {
      this.#refused.delete(peer);
      this.#refused.set(peer, incarnation);
      this.#options.logger.error({ peer, confirmedBatch: mark.syncedBatch }, refusal);
      this.#options.onFinding();
    }
    return refusal;
  }

  /** A refusal stands until its broker starts again, as it does when the whole cluster is restored. */
  #noteRefusing({ brokerId: peer, incarnation, rolledBack = [] }: PeerHello): void {
    if (this.#refusing.get(peer) === incarnation) return;
    this.#refusing.delete(peer);
    if (!rolledBack.includes(this.#options.incarnation)) return;
    this.#refusing.set(peer, incarnation);
    this.#options.logger.error({ witness: peer }, olderCopyRefusal(this.#options.self));
    this.#options.onFinding();
  }
}
