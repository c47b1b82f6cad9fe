import type { Random } from "@stratalog/base";
import type { ConfState, Snapshot, StorageAppendMessage } from "raft-ts";
import type { SimNode } from "../kernel/sim-node.ts";
import { CoreLog, partCountOf } from "./core-log.ts";

/** A planted fault: responds before the sync, or loses the last synced write in a crash. */
export type DiskMutant = "lying-disk" | "forgetful-disk";

/** The behaviour and the listeners of a disk. */
export interface CoreDiskWorld {
  readonly mutant: DiskMutant | undefined;
  /** Syncs every write, also one without responses. */
  readonly syncsAlways: boolean;
  /** Decides how many queued writes the disk handles at once. */
  readonly random: Random;
  /** Time until a write begins, a sync ends, or a response is sent; drawn each time. */
  readonly latencyMs: () => number;
  /** Entries were written: reads see them, and a crash may lose them. */
  readonly onWritten: (work: StorageAppendMessage) => void;
  /** Entries are durable, and their responses are due. */
  readonly onAnswer: (work: StorageAppendMessage) => void;
}

/**
 * The disk of one replica. A write passes through three states, each after some time: handed out,
 * written, durable. Its responses follow later, always in order. A crash keeps the durable writes
 * and any prefix of the others.
 */
export class CoreDisk {
  readonly #node: SimNode;
  readonly #world: CoreDiskWorld;
  /** The log with every write that the Raft core has handed out. Only checks read it. */
  handed: CoreLog;
  written: CoreLog;
  durable: CoreLog;
  #toWrite: StorageAppendMessage[] = [];
  #unsynced: StorageAppendMessage[] = [];
  #toAnswer: StorageAppendMessage[] = [];
  #isSyncing = false;
  /** Only for `forgetful-disk`: the durable log before the last sync, which a crash restores. */
  #beforeSync: CoreLog | undefined;

  constructor(node: SimNode, confState: ConfState, world: CoreDiskWorld) {
    this.#node = node;
    this.#world = world;
    this.durable = new CoreLog(confState);
    this.written = this.durable.copy();
    this.handed = this.durable.copy();
  }

  /** Queues a write that the Raft core hands out. */
  hand(work: StorageAppendMessage): void {
    this.handed.write(work);
    this.#toWrite.push(work);
    if (this.#toWrite.length === 1) this.#scheduleWrite();
  }

  /**
   * Makes a checkpoint of the state machine durable and then calls `done`. It never replaces a
   * later one. The state from a snapshot is not saved until the snapshot itself is durable, because
   * a crash would leave it ahead of the log.
   */
  save(checkpoint: Snapshot, done: () => void): void {
    this.#node.schedule(this.#world.latencyMs(), () => {
      const isAhead = this.#unsynced.some(
        ({ snapshot }) => snapshot !== undefined && snapshot.index <= checkpoint.index,
      );
      if (isAhead) return done();
      for (const log of [this.written, this.durable]) {
        if (log.checkpoint.index < checkpoint.index) log.checkpoint = checkpoint;
      }
      done();
    });
  }

  /** Drops the log through `index`, but not beyond the durable checkpoint. */
  compact(index: number): void {
    const target = Math.min(index, this.durable.checkpoint.index);
    this.handed.compact(target);
    this.written.compact(target);
    this.durable.compact(target);
  }

  /**
   * Keeps a random prefix of the unsynced writes. The prefix is counted in parts (a snapshot, an
   * entry or a hard state), so its last write may be torn.
   */
  crash(random: Random): void {
    if (this.#beforeSync !== undefined) this.durable = this.#beforeSync.copy();
    const parts = this.#unsynced.reduce((sum, work) => sum + partCountOf(work), 0);
    let surviving = random.below(3) === 0 ? parts : random.below(parts + 1);
    for (const work of this.#unsynced) {
      this.durable.write(work, surviving);
      const isTorn = surviving < partCountOf(work);
      surviving = Math.max(0, surviving - partCountOf(work));
      if (!isTorn) continue;
      // No message depended on this write, so its hard state may survive where its entries did not.
      if (random.below(4) === 0) this.durable.hardState = work.hardState ?? this.durable.hardState;
      break;
    }
    this.written = this.durable.copy();
    this.handed = this.durable.copy();
    this.#toWrite = [];
    this.#unsynced = [];
    this.#toAnswer = [];
    this.#isSyncing = false;
  }

  /** Takes the oldest queued write, or several: a slow disk works in larger batches. */
  #take(waiting: StorageAppendMessage[]): readonly StorageAppendMessage[] {
    return waiting.splice(0, 1 + this.#world.random.below(Math.max(1, waiting.length)));
  }

  #scheduleWrite(): void {
    this.#node.schedule(this.#world.latencyMs(), () => {
      for (const work of this.#take(this.#toWrite)) {
        this.written.write(work);
        this.#unsynced.push(work);
        this.#world.onWritten(work);
        if (this.#world.mutant === "lying-disk") this.#world.onAnswer(work);
      }
      this.#maybeSync();
      if (this.#toWrite.length > 0) this.#scheduleWrite();
    });
  }

  /**
   * Runs one sync at a time, for the writes before it. Without a pending response there is no sync.
   */
  #maybeSync(): void {
    const { syncsAlways } = this.#world;
    const isAwaited = this.#unsynced.some((work) => syncsAlways || work.responses.length > 0);
    if (this.#isSyncing || !isAwaited) return;
    this.#isSyncing = true;
    const count = this.#unsynced.length;
    this.#node.schedule(this.#world.latencyMs(), () => {
      this.#isSyncing = false;
      const synced = this.#unsynced.splice(0, count);
      if (this.#world.mutant === "forgetful-disk") this.#beforeSync = this.durable.copy();
      for (const work of synced) this.durable.write(work);
      if (this.#world.mutant === "lying-disk") return;
      if (this.#toAnswer.length === 0) this.#scheduleAnswer();
      this.#toAnswer.push(...synced);
      this.#maybeSync();
    });
  }

  #scheduleAnswer(): void {
    this.#node.schedule(this.#world.latencyMs(), () => {
      for (const work of this.#take(this.#toAnswer)) this.#world.onAnswer(work);
      if (this.#toAnswer.length > 0) this.#scheduleAnswer();
    });
  }
}
