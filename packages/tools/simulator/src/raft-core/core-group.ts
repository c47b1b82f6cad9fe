import { type Random } from "@stratalog/base";
import type { Message, ReplicaId } from "raft-ts";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { membersOf } from "./configuration-model.ts";
import { CoreLedger } from "./core-ledger.ts";
import { CoreReplica, type ReplicaWorld, type StorageVariant } from "./core-replica.ts";
import { CoreRules } from "./core-rules.ts";
import { type CoreShape, REPLICAS_MAX } from "./core-shape.ts";
import { MessageBag } from "./message-bag.ts";

/** Longest time until a sender learns the outcome of its snapshot. */
const REPORT_MS = 5;

/** One Raft group: cores on their machines, the messages between them, and the rules. */
export class CoreGroup implements ReplicaWorld {
  readonly kernel: SimKernel;
  /** The settings that the seed drew for this run. */
  readonly shape: CoreShape;
  readonly options: StorageVariant;
  readonly rules: CoreRules;
  readonly ledger: CoreLedger;
  /** The network: the messages in flight. */
  readonly bag: MessageBag;
  readonly #replicas = new Map<ReplicaId, CoreReplica>();
  readonly #random: Random;
  #lastId = 0;
  /** Time that a disk takes for one step. */
  diskLatencyMs: { readonly least: number; readonly most: number };

  constructor(kernel: SimKernel, shape: CoreShape, options: StorageVariant) {
    this.options = options;
    this.kernel = kernel;
    this.shape = shape;
    this.#random = kernel.random.fork("group");
    this.ledger = new CoreLedger(shape.confState);
    this.rules = new CoreRules(this.#replicas, this.ledger);
    this.diskLatencyMs = shape.diskMs;
    this.bag = new MessageBag(kernel, shape.network, {
      deliver: (message) => this.#deliver(message),
      lost: (message) => this.#report(message, "failed"),
    });
    for (const _ of membersOf(shape.confState)) this.spawn();
  }

  get replicas(): readonly CoreReplica[] {
    return [...this.#replicas.values()];
  }

  get(id: ReplicaId): CoreReplica | undefined {
    return this.#replicas.get(id);
  }

  /** The leader of the latest term among the running replicas. */
  get leader(): CoreReplica | undefined {
    let found: CoreReplica | undefined;
    for (const replica of this.#replicas.values()) {
      if (replica.node.state !== "running" || replica.raft.role !== "leader") continue;
      if (found === undefined || replica.raft.term > found.raft.term) found = replica;
    }
    return found;
  }

  /** Whether another machine may be spawned. */
  get hasRoom(): boolean {
    return this.#replicas.size < REPLICAS_MAX;
  }

  /** Adds a machine, which is outside of the group until a change adds it. Ids are never reused. */
  spawn(): CoreReplica {
    this.#lastId++;
    this.note("spawn", "", [this.#lastId]);
    const replica = new CoreReplica(this, this.#lastId, this.shape.confState);
    this.#replicas.set(this.#lastId, replica);
    return replica;
  }

  /**
   * Stops removed replicas for good, once all remaining members have stored the new configuration.
   * Before that, the votes of the removed replicas may still be needed.
   */
  retire(): void {
    const { index, confState } = this.ledger.configuration;
    const members = membersOf(confState);
    for (const id of members) {
      if ((this.#replicas.get(id)?.disk.durable.checkpoint.index ?? 0) < index) return;
    }
    for (const replica of this.#replicas.values()) {
      if (members.has(replica.id) || !this.isFormer(replica.id)) continue;
      this.note("retire", "", [replica.id]);
      replica.crash();
      this.#replicas.delete(replica.id);
    }
  }

  /** Whether a committed configuration contained this replica and the newest one does not. */
  isFormer(id: ReplicaId): boolean {
    return this.ledger.wasMember(id) && !membersOf(this.ledger.configuration.confState).has(id);
  }

  send(message: Message): void {
    this.bag.send(message);
  }

  note(what: string, detail: string, numbers: readonly number[]): void {
    this.kernel.trace.addEvent({ timeMs: this.kernel.monotonicMs(), what, detail, numbers });
  }

  #deliver(message: Message): void {
    const { type, from, to, term } = message;
    this.note("deliver", type, [from, to, term, positionOf(message)]);
    const target = this.#replicas.get(to);
    target?.receive(message);
    this.#report(message, target?.isUp === true ? "delivered" : "failed");
  }

  /** The transport reports the outcome of a snapshot, since its sender waits for it. */
  #report(message: Message, outcome: "delivered" | "failed"): void {
    if (message.type !== "snapshot") return;
    const sender = this.#replicas.get(message.from);
    sender?.node.schedule(this.#random.fraction() * REPORT_MS, () => {
      sender.input((raft) => raft.reportSnapshot(message.to, outcome));
    });
  }
}

/** The log position of a message, for the trace. */
function positionOf(message: Message): number {
  if ("prevIndex" in message) return message.prevIndex;
  if ("index" in message) return message.index;
  if ("lastIndex" in message) return message.lastIndex;
  if ("snapshot" in message) return message.snapshot?.index ?? 0;
  return "commit" in message ? (message.commit ?? 0) : 0;
}
