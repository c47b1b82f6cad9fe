import { assert, CodedError, laterRelease } from "@stratalog/base";
import type { Frame, InstalledSnapshot } from "@stratalog/raft-host";
import type { AskCoordinator } from "@stratalog/transactions";
import {
  decodePartitionSnapshot,
  encodePartitionSnapshot,
  type PartitionSnapshot,
  type PartSnapshot,
  type SnapshotEnd,
} from "../../core/partition-snapshot.ts";
import type { ProducerBudget } from "../../core/producer-budget.ts";
import type { ReplicaProgress } from "../replica-progress.ts";
import { FrameHold } from "./frame-hold.ts";
import { LogStart } from "./log-start.ts";
import type {
  CompactionHold,
  ErasureHold,
  RewriteLimit,
  CloseReason,
  KeyedPart,
  Part,
  PartContext,
  PartDefinition,
  PartDefinitions,
  PartOwner,
} from "./part.ts";
import { Producers } from "./producers.ts";
import { SnapshotKeeper } from "./snapshot-keeper.ts";
import type { PartStore } from "./part-store.ts";
import { Transactions } from "./transactions.ts";

/** A part, and the index up to which frames are no longer given to it. */
interface Slot<P extends Part<unknown> = Part<unknown>> {
  readonly part: P;
  readonly isKeyed: boolean;
  index: number;
}

/** A part besides the built-in ones, with the name under which it was defined. */
interface AddedPart {
  readonly key: string;
  readonly definition: PartDefinition;
  readonly part: KeyedPart;
}

/**
 * The parts of one replica. It gives each part its frames once, and saves, restores and hands over
 * all of them together. It attaches, updates, maintains and closes the added parts in the order of
 * their definitions, and then the built-in ones.
 *
 * Invariants: a keyed part's index is at least that of the snapshot that holds it, and higher when
 * another replica handed over its present state. The log keeps every frame that the stored snapshot
 * lacks; see `FrameHold`.
 */
export class PartSet {
  readonly producers: Producers;
  readonly logStart: LogStart;
  readonly transactions: Transactions;
  readonly #state: ReplicaProgress;
  readonly #snapshots: SnapshotKeeper;
  readonly #added: readonly AddedPart[];
  readonly #all: readonly Part<unknown>[];
  readonly #keyed: readonly Slot<KeyedPart>[];
  readonly #logStartSlot: Slot;
  readonly #slots: readonly Slot[];
  readonly #batchSlots: readonly Slot[];
  /** Undefined for a replica that stores no snapshots. */
  readonly #hold: FrameHold | undefined;

  constructor(
    context: PartContext,
    options: {
      readonly definitions: PartDefinitions;
      readonly askCoordinator: AskCoordinator | undefined;
      readonly producerBudget: ProducerBudget | undefined;
      readonly store: PartStore | undefined;
      /** The stored snapshot, if it is valid for this log. */
      readonly snapshot: PartitionSnapshot | undefined;
      readonly isDiskFull: () => boolean;
    },
  ) {
    const { state, limits, logger } = context;
    const { store, snapshot } = options;
    this.#state = state;
    this.producers = new Producers(context, options.producerBudget);
    this.logStart = new LogStart(context, {
      firstNeededOffset: () => this.firstNeededOffset(),
      firstHeldOffset: () => this.firstHeldOffset(),
      onMoved: () => this.#saveBeforeRemoval(),
    });
    this.transactions = new Transactions(context, options.askCoordinator);
    this.#added = Object.entries(options.definitions).map(([key, definition]) => {
      return { key, definition, part: definition.create(context) };
    });
    const added = this.#added.map(({ part }) => part);
    this.#all = [...added, this.producers, this.transactions, this.logStart];
    // Sorted, so that the bytes of a snapshot do not depend on the order of the definitions.
    const keyed = [this.transactions, ...added.toSorted((a, b) => (a.name < b.name ? -1 : 1))];
    this.#keyed = keyed.map((part) => ({ part, isKeyed: true, index: 0 }));
    const names = new Set(this.#keyed.map(({ part }) => part.name));
    assert(names.size === this.#keyed.length, "two parts have one name");
    this.#logStartSlot = { part: this.logStart, isKeyed: false, index: 0 };
    const producersSlot = { part: this.producers, isKeyed: false, index: 0 };
    this.#slots = [producersSlot, ...this.#keyed, this.#logStartSlot];
    this.#batchSlots = this.#slots.filter(({ part }) => part.applyBatch !== undefined);
    this.#snapshots = new SnapshotKeeper({
      store,
      everyBytes: limits.snapshotBytes,
      everyFrames: limits.snapshotFrames,
      onStored: (stored) => this.#onStored(stored),
      logger,
    });
    if (this.#hasUnknownPart(snapshot)) throw laterRelease(`the snapshot of ${state.name}`);
    this.#hold = store && new FrameHold(state.log, snapshot, options.isDiskFull);
    this.#restore(snapshot, state.appliedIndex);
    this.logStart.restore(snapshot?.logStartOffset);
    // The log start belongs to the log, which after a crash may be behind the snapshot.
    this.#logStartSlot.index = state.log.appliedIndex;
  }

  /** The added parts, under the names of their definitions. */
  get added(): Readonly<Record<string, KeyedPart>> {
    return Object.fromEntries(this.#added.map(({ key, part }) => [key, part]));
  }

  attach(owner: PartOwner): void {
    for (const part of this.#all) part.attach?.(owner);
  }

  update(): void {
    for (const { definition, part } of this.#added) {
      if (definition.settings !== undefined) part.update?.(definition.settings());
    }
  }

  maintain(mayExpire: boolean): void {
    for (const part of this.#all) part.maintain?.(mayExpire);
    this.#hold?.maintain();
    if (this.#snapshots.isWriting) return;
    if (this.#hold?.wantsSnapshot === true || this.#lacksClosedSegment()) void this.save();
  }

  /** All parts begin to close in this call. */
  async close(reason: CloseReason): Promise<void> {
    await Promise.all(this.#all.flatMap((part) => part.close?.(reason) ?? []));
  }

  /** Infinity when no part limits compaction. */
  get compactableOffset(): number {
    return Math.min(...this.#all.map((part) => part.compactableOffset ?? Infinity));
  }

  /** The hold of the part that limits compaction most. */
  get compactionHold(): CompactionHold | undefined {
    const { compactableOffset } = this;
    return this.#all.find((part) => part.compactableOffset === compactableOffset)?.compactionHold;
  }

  /** The lowest hold of any part. */
  get erasureHold(): ErasureHold | undefined {
    const holds = this.#all.flatMap((part) => part.erasureHold ?? []);
    return holds.toSorted((a, b) => a.offset - b.offset)[0];
  }

  /** The limit of the part that holds erasure back most. */
  get erasureLimit(): RewriteLimit {
    const limits = this.#all.map((part) => part.erasureLimit ?? part);
    const compactableOffset = Math.min(...limits.map((one) => one.compactableOffset ?? Infinity));
    const lowest = limits.find((one) => one.compactableOffset === compactableOffset);
    return { compactableOffset, compactionHold: lowest?.compactionHold };
  }

  /** Why a part takes no new batch. */
  get refusal(): CodedError | undefined {
    for (const { part } of this.#keyed) if (part.refusal !== undefined) return part.refusal;
    return undefined;
  }

  /** Infinity when no part needs a record. */
  firstNeededOffset(): number {
    return Math.min(...this.#slots.map(({ part }) => part.firstNeededOffset ?? Infinity));
  }

  /** Infinity when no part holds a record back from retention. */
  firstHeldOffset(): number {
    return Math.min(...this.#keyed.map(({ part }) => part.firstHeldOffset ?? Infinity));
  }

  /** Gives a committed frame to the parts that lack it. Call it before the replica advances. */
  apply(frame: Frame): void {
    if (frame.index > this.#state.appliedIndex) this.#snapshots.count(frame);
    if (frame.kind === "data") {
      for (const slot of this.#batchSlots) {
        if (slot.part.wantsBatch?.(frame.payload) === false) continue;
        if (this.#advance(slot, frame)) slot.part.applyBatch?.(frame);
      }
    } else if (frame.kind === "command") {
      const owner = this.#keyed.find(({ part }) => part.ownsCommand?.(frame.payload));
      // The log start refuses a command that it does not know either.
      const slot = owner ?? this.#logStartSlot;
      if (this.#advance(slot, frame)) slot.part.applyCommand?.(frame);
    }
  }

  dropProposed(): void {
    for (const { part } of this.#slots) part.dropProposed();
  }

  /** Call it after the replica has advanced over some frames. */
  onApplied(): void {
    this.logStart.onApplied();
    if (this.#snapshots.isDue) void this.save();
  }

  /** Resolves with whether the snapshot was written. */
  save(options?: { readonly isSynced: boolean }): Promise<boolean> {
    return this.#snapshots.save(this.#snapshot(), options);
  }

  /** Removes what was saved, and saves nothing afterwards. */
  remove(): Promise<void> {
    return this.#snapshots.remove();
  }

  /** The snapshot for a replica whose log has the frames after `end`, which is applied here. */
  handOver(end: SnapshotEnd): Uint8Array {
    assert(end.index <= this.#state.appliedIndex, "a snapshot would cover unapplied frames");
    return encodePartitionSnapshot({
      index: end.index,
      nextOffset: end.nextOffset,
      logStartOffset: this.logStart.save(),
      ...this.#timesUpTo(end.nextOffset),
      producers: this.producers.stateAt(end),
      parts: this.#keyedSnapshots(end),
    });
  }

  /**
   * Replaces the state with the leader's, and resolves once that is durable, because the log does
   * not contain it. The log start stays: the log is replaced afterwards, and begins at its own.
   */
  async install({ index, nextOffset, data }: Omit<InstalledSnapshot, "term">): Promise<void> {
    const decoded = decodePartitionSnapshot(data);
    if (decoded === "later" || this.#hasUnknownPart(decoded)) {
      throw laterRelease("the leader's snapshot");
    }
    this.#restore(decoded, index);
    this.logStart.inherit(decoded?.logStartOffset ?? 0);
    this.#state.restartAt(index, nextOffset);
    const isStored = await this.#snapshots.save(this.#snapshot(), { isSynced: true });
    // Without its producers a replica may store a retry twice; without a keyed part it is wrong.
    if (isStored || decoded?.parts === undefined) return;
    throw new CodedError(
      "STORAGE_FULL",
      `the snapshot of ${this.#state.name} could not be written`,
    );
  }

  /**
   * A quiet log takes years to reach the bytes or frames at which a snapshot is due. After a crash
   * the replay would open every one of its segments.
   */
  #lacksClosedSegment(): boolean {
    const { log, appliedIndex } = this.#state;
    const { closedThroughIndex = 0 } = log;
    return (
      closedThroughIndex <= appliedIndex && this.#snapshots.lacksFramesThrough(closedThroughIndex)
    );
  }

  /** Moves a part to a frame; false when its state has that frame already. */
  #advance(slot: Slot, { index }: Frame): boolean {
    if (index <= slot.index) return false;
    slot.index = index;
    if (slot.isKeyed) this.#hold?.onKeyedFrame(index);
    return true;
  }

  #restore(snapshot: PartitionSnapshot | undefined, index: number): void {
    for (const slot of this.#slots) slot.index = index;
    this.producers.restore(snapshot?.producers);
    this.logStart.noteDeleted(snapshot?.deleted);
    this.#state.timeMap.restore(snapshot?.timeZones ?? []);
    for (const slot of this.#keyed) {
      const saved = snapshot?.parts?.get(slot.part.name);
      slot.part.restore(saved?.chunks);
      slot.index = saved?.index ?? index;
    }
  }

  #hasUnknownPart(snapshot: PartitionSnapshot | undefined): boolean {
    const names = [...(snapshot?.parts?.keys() ?? [])];
    return names.some((name) => !this.#keyed.some(({ part }) => part.name === name));
  }

  #snapshot(): PartitionSnapshot {
    return {
      index: this.#state.appliedIndex,
      nextOffset: this.#state.appliedEndOffset,
      logStartOffset: this.logStart.save(),
      ...this.#timesUpTo(this.#state.appliedEndOffset),
      producers: this.producers.save(),
      parts: this.#keyedSnapshots(),
    };
  }

  /** A zone beyond the snapshot's end would be wrong after a recovery that gives up its records. */
  #timesUpTo(endOffset: number): Pick<PartitionSnapshot, "deleted" | "timeZones"> {
    const { deleted, timeMap, startOffset } = this.#state;
    const timeZones = timeMap.zonesIn(startOffset, endOffset);
    return {
      ...(deleted && { deleted }),
      ...(timeZones.length > 0 && { timeZones }),
    };
  }

  /** The keyed parts that have state: as of `end` where a part can tell, otherwise as they are. */
  #keyedSnapshots(end?: SnapshotEnd): PartitionSnapshot["parts"] {
    const parts = new Map<string, PartSnapshot>();
    for (const { part, index: partIndex } of this.#keyed) {
      const isPast = end !== undefined && part.stateAt !== undefined;
      const chunks = isPast ? part.stateAt?.(end) : part.save();
      const index = isPast ? end.index : Math.max(partIndex, this.#state.appliedIndex);
      if (chunks !== undefined) parts.set(part.name, { index, chunks });
    }
    return parts.size === 0 ? undefined : parts;
  }

  #onStored(stored: PartitionSnapshot): void {
    // The log of a closed replica may have another owner by now.
    if (this.#state.isClosed) return;
    this.#hold?.onStored(stored);
    this.#state.log.removeDroppable?.();
  }

  /**
   * Records were deleted. A snapshot preserves what the parts derived from them, so that a retry is
   * recognised even after a restart. The files go with the first checkpoint after it is stored,
   * which syncs the snapshot too.
   */
  #saveBeforeRemoval(): void {
    const { log, appliedIndex } = this.#state;
    this.#hold?.onLogStartMoved();
    // When the command is replayed, the stored snapshot may have an older log start.
    const isReplayed = log.appliedIndex < appliedIndex;
    if (isReplayed || this.#hold?.wantsSnapshot === true) void this.save();
  }
}
