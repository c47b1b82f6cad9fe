import { type Random } from "@stratalog/base";
import {
  APPEND_WORKER,
  APPLY_WORKER,
  type ConfState,
  type Entry,
  type Message,
  RaftNode,
  type Ready,
  type ReplicaId,
  type StorageAppendMessage,
} from "raft-ts";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { SimNode } from "../kernel/sim-node.ts";
import { CoreApplication } from "./core-application.ts";
import { CoreDisk, type DiskMutant } from "./core-disk.ts";
import type { CoreLedger } from "./core-ledger.ts";
import type { CoreRules, ObservedReplica, Seen } from "./core-rules.ts";
import type { CoreShape } from "./core-shape.ts";
import { CoreStorage } from "./core-storage.ts";

/** One in so many requests to load entries from disk (`Ready.wants`) is never served. */
const UNSERVED_ONE_IN = 20;

/** How the replicas of a run store their logs. */
export interface StorageVariant {
  /** A planted fault, to prove that the rules detect it. */
  readonly mutant?: DiskMutant;
  /** Whether the replicas wait for their storage (`advance`). Default: asynchronous storage. */
  readonly isSynchronous?: boolean;
}

/** What a replica needs from its group. */
export interface ReplicaWorld {
  readonly kernel: SimKernel;
  readonly shape: CoreShape;
  readonly options: StorageVariant;
  readonly rules: CoreRules;
  readonly ledger: CoreLedger;
  readonly diskLatencyMs: { readonly least: number; readonly most: number };
  send(message: Message): void;
  note(what: string, detail: string, numbers: readonly number[]): void;
}

/**
 * One machine with a core, its disk and its state machine. A short delay after an input, it takes
 * the core's Ready: a batch of things to store, send and apply. So one Ready may contain the work
 * of several inputs.
 */
export class CoreReplica implements ObservedReplica {
  readonly id: ReplicaId;
  readonly node: SimNode;
  readonly disk: CoreDisk;
  readonly seen: Seen = { term: 0, commit: 0, leadsTerm: 0, isComplete: false };
  readonly #group: ReplicaWorld;
  readonly #random: Random;
  /** Speed of its clock relative to the others. */
  readonly #pace: number;
  application: CoreApplication;
  raft: RaftNode;
  #storage: CoreStorage;
  #isReadyDue = false;
  /** Synchronous storage: the Ready that is being carried out. */
  #openReady: Ready | undefined;

  /** A running machine with an empty disk, of a group with this first configuration. */
  constructor(group: ReplicaWorld, id: ReplicaId, confState: ConfState) {
    this.id = id;
    this.#group = group;
    this.node = new SimNode(group.kernel, id);
    this.#random = group.kernel.random.fork(`replica ${id}`);
    this.#pace = 0.95 + this.#random.fraction() / 10;
    this.disk = new CoreDisk(this.node, confState, {
      mutant: group.options.mutant,
      syncsAlways: this.#isSynchronous,
      random: this.#random,
      latencyMs: () => this.#latencyMs(),
      onWritten: (work) => this.#handleWritten(work),
      onAnswer: (work) => this.#handleDurable(work),
    });
    this.node.boot();
    this.#storage = this.#createStorage();
    this.application = this.#createApplication();
    this.raft = this.#createNode();
    this.#scheduleTick();
  }

  get isUp(): boolean {
    return this.node.state !== "down";
  }

  /** Starts a new process on the disk. */
  boot(): void {
    if (this.isUp) return;
    this.#group.note("boot", "", [this.id]);
    this.node.boot();
    this.#isReadyDue = false;
    this.#openReady = undefined;
    this.#storage = this.#createStorage();
    this.application = this.#createApplication();
    this.raft = this.#createNode();
    Object.assign(this.seen, { term: this.raft.term, commit: this.raft.commitIndex, leadsTerm: 0 });
    this.#scheduleTick();
  }

  crash(): void {
    if (!this.isUp) return;
    this.#group.note("crash", "", [this.id]);
    this.node.crash();
    this.disk.crash(this.#random);
  }

  /** Gives the core an input, unless the process is down or paused. */
  input(act: (raft: RaftNode) => void): void {
    if (this.node.state !== "running") return;
    act(this.raft);
    this.#checkAndScheduleReady();
  }

  /** Receives a message; a paused process takes it later. */
  receive(message: Message): void {
    this.node.scheduleNow(() => this.input((raft) => raft.step(message)));
  }

  #checkAndScheduleReady(): void {
    this.#group.rules.observe(this);
    if (this.#isReadyDue || this.#openReady !== undefined || !this.raft.hasReady()) return;
    this.#isReadyDue = true;
    this.node.schedule(this.#random.fraction() * this.#group.shape.readyDelayMs, () =>
      this.#takeReady(),
    );
  }

  #takeReady(): void {
    this.#isReadyDue = false;
    const { rules } = this.#group;
    if (!this.raft.hasReady()) return;
    const ready = this.raft.ready();
    if (this.#isSynchronous) this.#carryOut(ready);
    else this.#handOut(ready);
    for (const want of ready.wants) {
      // The core repeats a request that is not served.
      if (this.#random.below(UNSERVED_ONE_IN) === 0) continue;
      this.node.schedule(this.#latencyMs() * 2, () => {
        this.#storage.fetch(want);
        this.input((raft) => raft.entriesAvailable(want.for));
      });
    }
    for (const read of ready.readStates) rules.answerRead(read);
    rules.settle(this);
    this.#checkAndScheduleReady();
  }

  get #isSynchronous(): boolean {
    return this.#group.options.isSynchronous === true;
  }

  /** Asynchronous storage: hands the local messages to their workers and sends the others. */
  #handOut(ready: Ready): void {
    const { rules } = this.#group;
    for (const message of ready.messages) {
      if (message.type === "storage-append") {
        rules.handOut(this, message);
        this.disk.hand(message);
      } else if (message.type === "storage-apply") {
        this.application.hand(message);
      } else {
        rules.checkPromise(this, message);
        this.#group.send(message);
      }
    }
  }

  /** Synchronous storage: writes a Ready; its messages leave once the write is durable. */
  #carryOut(ready: Ready): void {
    this.#openReady = ready;
    const { entries, hardState, snapshot, messages } = ready;
    const local = { from: this.id, to: APPEND_WORKER, term: this.raft.term };
    const write = { entries, hardState, snapshot, responses: messages };
    const message: StorageAppendMessage = { type: "storage-append", ...local, ...write };
    this.#group.rules.handOut(this, message);
    this.disk.hand(message);
  }

  #handleDurable({ responses, hardState }: StorageAppendMessage): void {
    const ready = this.#openReady;
    // Asynchronous storage has no open Ready. The rest of this method is for synchronous storage.
    if (ready === undefined) return this.#deliver(responses);
    const { id } = this;
    // The core counts its own vote inside `advance`, without a visible message. The rules must
    // record that vote first, so they get an equivalent message.
    if (hardState?.vote === id) {
      const vote = { from: id, to: id, term: hardState.term, reject: false };
      this.#group.rules.checkPromise(this, { type: "vote-response", ...vote });
    }
    this.#deliver(responses);
    if (ready.committedEntries.length === 0) return this.#advance();
    const apply = { from: id, to: APPLY_WORKER, term: 0, entries: ready.committedEntries };
    this.application.hand({ type: "storage-apply", ...apply, responses: [] });
  }

  #advance(): void {
    const ready = this.#openReady;
    this.#openReady = undefined;
    if (ready !== undefined) this.raft.advance(ready);
    this.#checkAndScheduleReady();
  }

  /** Delivers responses of the disk to this replica and to others. */
  #deliver(responses: readonly Message[]): void {
    for (const message of responses) {
      this.#group.rules.checkPromise(this, message);
      if (message.to === this.id) this.input((raft) => raft.step(message));
      else this.#group.send(message);
    }
  }

  #handleWritten({ snapshot }: StorageAppendMessage): void {
    if (snapshot === undefined) return;
    this.#group.note("restore", "", [this.id, snapshot.index]);
    this.#group.rules.restore(this, snapshot);
    this.application.restore(snapshot);
  }

  #handleApplied(entry: Entry): ConfState | undefined {
    const { rules, ledger } = this.#group;
    rules.apply(this, entry);
    this.#group.note("apply", entry.type, [this.id, entry.index, entry.term]);
    if (entry.type === "normal") return undefined;
    const confState = this.raft.applyConfChange(entry.change);
    ledger.reconfigure(this.id, entry.index, confState);
    return confState;
  }

  #createStorage(): CoreStorage {
    return new CoreStorage(this.disk, this.#random, this.#group.shape.residentCount);
  }

  #createApplication(): CoreApplication {
    return new CoreApplication({
      node: this.node,
      disk: this.disk,
      latencyMs: () => this.#latencyMs(),
      onApplied: (entry) => this.#handleApplied(entry),
      onAnswer: (work) => {
        this.#deliver(work.responses);
        if (this.#isSynchronous) this.#advance();
        else this.#checkAndScheduleReady();
      },
    });
  }

  #createNode(): RaftNode {
    const random = this.node.random.fork("raft");
    return new RaftNode({
      ...this.#group.shape.raft,
      id: this.id,
      // Replicas of both kinds share a group. No disk goes back here, so none may see a contradiction.
      verifyCommitted: this.id % 2 === 0,
      storage: this.#storage,
      applied: this.application.index,
      asyncStorageWrites: !this.#isSynchronous,
      random: (bound) => random.below(bound),
    });
  }

  #scheduleTick(): void {
    this.node.schedule(this.#group.shape.tickMs * this.#pace, () => {
      this.input((raft) => raft.tick());
      this.#scheduleTick();
    });
  }

  #latencyMs(): number {
    const { least, most } = this.#group.diskLatencyMs;
    return least + this.#random.fraction() * (most - least);
  }
}
