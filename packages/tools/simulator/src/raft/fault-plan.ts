import { present, type Random } from "@stratalog/base";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import type { SimNode } from "../kernel/sim-node.ts";
import type { SimNetwork } from "../network/sim-network.ts";

/** A machine that faults can affect. */
export interface FaultMember {
  readonly id: number;
  readonly node: SimNode;
}

/** A cluster that faults can affect. */
export interface FaultTarget<Member extends FaultMember> {
  readonly kernel: SimKernel;
  readonly network: SimNetwork;
  readonly members: readonly Member[];
  /** Starts a process, unless there is one. */
  boot(member: Member): void;
  crash(member: Member): void;
  /** Asks the leader to transfer its leadership to a member. */
  transferLeadership(to: Member, random: Random): void;
  /** Faults that only this kind of cluster has, by name. */
  readonly ownFaults?: ReadonlyMap<string, (member: Member) => void>;
}

const KINDS = [
  "crash",
  "crash-all",
  "pause",
  "cut-node",
  "cut-path",
  "break-connection",
  "transfer",
];
const PAUSE_BETWEEN_MS = 900;

/**
 * Faults for a cluster, drawn from the seed. Each run excludes some kinds: a mix of all would hide
 * the effects of one kind alone. A change of the kinds or of the draws changes the history of every
 * recorded seed.
 */
export class FaultPlan<Member extends FaultMember> {
  /** Faults that were caused, by kind. */
  readonly counts = new Map<string, number>();
  readonly #cluster: FaultTarget<Member>;
  readonly #random: Random;
  readonly #kinds: readonly string[];
  #isOver = false;

  constructor(cluster: FaultTarget<Member>) {
    this.#cluster = cluster;
    this.#random = cluster.kernel.random.fork("faults");
    const kinds = [...KINDS, ...(cluster.ownFaults?.keys() ?? [])];
    const drawn = kinds.filter(() => this.#random.below(2) === 0);
    this.#kinds = drawn.length > 0 ? drawn : kinds;
  }

  /** The kinds of faults in this run. */
  get kinds(): readonly string[] {
    return this.#kinds;
  }

  start(): void {
    const { kernel } = this.#cluster;
    kernel.note(`faults: ${this.#kinds.join(" ")}`);
    kernel.schedule(this.#random.fraction() * 2 * PAUSE_BETWEEN_MS, () => this.#next());
  }

  /** Ends all faults: every machine runs and reaches every other one. */
  stop(): void {
    this.#isOver = true;
    const { network, members, kernel } = this.#cluster;
    kernel.note("faults end");
    network.heal();
    for (const member of members) {
      member.node.resume();
      this.#cluster.boot(member);
    }
  }

  /** Causes one more fault now, by default of a random kind that this run uses. */
  strike(member: Member, kind = this.#pick(this.#kinds)): void {
    this.#cause(kind, member);
  }

  #next(): void {
    if (this.#isOver) return;
    this.#cause(this.#pick(this.#kinds), this.#pick(this.#cluster.members));
    const { kernel } = this.#cluster;
    kernel.schedule(this.#random.fraction() * 2 * PAUSE_BETWEEN_MS, () => this.#next());
  }

  #cause(kind: string, member: Member): void {
    const { kernel, members, network } = this.#cluster;
    const other = this.#pick(members);
    kernel.note(`fault ${kind} ${member.id} ${other.id}`);
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    switch (kind) {
      case "crash":
        this.#crash(member);
        return;
      case "crash-all":
        for (const each of members) this.#crash(each);
        return;
      case "pause":
        member.node.pause();
        this.#later(3000, () => member.node.resume());
        return;
      case "cut-node":
        for (const peer of members) {
          if (peer === member) continue;
          network.cut(member.id, peer.id);
          network.cut(peer.id, member.id);
        }
        this.#later(5000, () => network.heal());
        return;
      case "cut-path":
        if (member !== other) network.cut(member.id, other.id);
        this.#later(5000, () => network.heal());
        return;
      case "break-connection":
        network.breakConnection(member.id, other.id);
        return;
      case "transfer":
        this.#cluster.transferLeadership(other, this.#random);
        return;
      default:
        present(this.#cluster.ownFaults?.get(kind), `fault ${kind}`)(member);
    }
  }

  #crash(member: Member): void {
    this.#cluster.crash(member);
    this.#later(3000, () => this.#cluster.boot(member));
  }

  #later(limitMs: number, task: () => void): void {
    this.#cluster.kernel.schedule(this.#random.fraction() * limitMs, () => {
      if (!this.#isOver) task();
    });
  }

  #pick<T>(items: readonly T[]): T {
    return present(items[this.#random.below(items.length)], "item");
  }
}
