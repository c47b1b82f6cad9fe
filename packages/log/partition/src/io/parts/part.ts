import type { Clock, CodedError, Logger } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import type { Chunks, SnapshotEnd } from "../../core/partition-snapshot.ts";
import type { PartitionLimits } from "../../partition-config.ts";
import type { PartitionService } from "../../ports/partition-service.ts";
import type { Deadlines } from "../deadlines.ts";
import type { ReplicaProgress } from "../replica-progress.ts";

/**
 * State that every replica derives from its log. `PartSet` knows the index that each part has
 * reached, and gives it every later frame once, in order. It also calls the methods of a part's
 * lifetime. All calls but `close` are synchronous. `PART_CONTRACT` in `testing/` checks a part.
 */
export interface Part<State> {
  /** Called once, after the stored state is restored and before the replica has its Raft group. */
  attach?(owner: PartOwner): void;
  /**
   * Takes the `settings` of the part's definition: when the replica gets its Raft group, and after
   * every change of the topic.
   */
  update?(settings: unknown): void;
  /** Called about once a second, on followers too. `mayExpire` is false while settings may be old. */
  maintain?(mayExpire: boolean): void;
  /** Releases what the part holds outside the snapshot. "deleted" also removes its files. */
  close?(reason: CloseReason): Promise<void>;
  /** Applies a committed batch. A part without this method adds nothing to the cost of a batch. */
  applyBatch?(frame: Frame): void;
  /** Which batches it gets; by default all. Other batches do not count as frames of the part. */
  wantsBatch?(batch: Uint8Array): boolean;
  /** Whether a command is this part's. Each command has one owner. */
  ownsCommand?(payload: Uint8Array): boolean;
  /** Applies a committed command of its own. Throws if it cannot read it. */
  applyCommand?(frame: Frame): void;
  /** The committed state. It is written later, so the part must not change what it returned. */
  save(): State;
  /**
   * The state as of an applied frame, for a replica whose log ends or begins there. Without this
   * method that replica gets the present state, and skips the frames that it covers.
   */
  stateAt?(end: SnapshotEnd): State;
  /** Replaces all state: with a saved one, or with none. */
  restore(state: State | undefined): void;
  /** Leadership ended, or the replica is closing: the log will show what is stored. */
  dropProposed(): void;
  /**
   * Records from this offset on are not deleted. It counts when a deletion is proposed, so it must
   * cover what the part has proposed, and a need that arises later may find its records gone.
   */
  readonly firstNeededOffset?: number | undefined;
  /** Retention leaves the records from this offset on. A user may still delete them. */
  readonly firstHeldOffset?: number | undefined;
  /** Compaction and erasure leave the records from this offset on. */
  readonly compactableOffset?: number;
  /** Why compaction stops at `compactableOffset`. */
  readonly compactionHold?: CompactionHold;
  /** If it is set, erasure stops here and not at `compactableOffset`. */
  readonly erasureLimit?: RewriteLimit | undefined;
  /** Set while the part's commands or state may quote records, as the errors of jobs do. */
  readonly erasureHold?: ErasureHold | undefined;
  /** While it is set, new batches are refused with it. */
  readonly refusal?: CodedError | undefined;
}

/**
 * A part that is stored in chunks, each under a key of its own. A chunk is written only when `save`
 * returns another array for it than before.
 *
 * `save` returns undefined until the part's first frame, and never afterwards. Until then snapshots
 * do not mention the part. So the feature level of a new part is checked where that frame is
 * proposed.
 */
export interface KeyedPart extends Part<Chunks | undefined> {
  /** Stored in keys and snapshots, so it never changes. Has no slash. */
  readonly name: string;
}

/** Where a rewrite of the log must stop, and why. */
export interface RewriteLimit {
  readonly compactableOffset: number;
  readonly compactionHold: CompactionHold | undefined;
}

/** What a part may use of its replica. */
export interface PartContext {
  readonly state: ReplicaProgress;
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly limits: PartitionLimits;
  readonly logger: Logger;
}

/** What compaction waits for. */
export interface CompactionHold {
  /** For operators, as a sentence. */
  readonly reason: string;
  /** How long the topic's settings let the wait last. */
  readonly expectedMs: number;
}

/** How far a part has finished with the records. It writes nothing more about those below. */
export interface ErasureHold {
  /** The erasure marks from this offset on wait. */
  readonly offset: number;
  /** For operators, as a sentence. */
  readonly reason: string;
}

/** What a part may ask of its replica once that is open. */
export interface PartOwner
  extends Pick<PartitionService, "produce" | "onAvailable" | "listOffset"> {
  readonly proposedStartOffset: number;
  proposeLogStart(offset: number): boolean;
  forgetBelow(offset: number): void;
  announceRecords(): void;
}

/** A replica closes because its broker stops hosting it, or because its data is to be removed. */
export type CloseReason = "stop" | "deleted";

/** How a replica creates one of its parts, and where the part's settings come from. */
export interface PartDefinition<P extends KeyedPart = KeyedPart, Settings = SettingsOf<P>> {
  create(context: PartContext): P;
  /** The current settings. Without this method the replica does not call the part's `update`. */
  settings?(): Settings;
}

type SettingsOf<P extends KeyedPart> = Parameters<NonNullable<P["update"]>>[0];

/** The parts to add to a replica, under names that the caller chooses. */
export type PartDefinitions = Readonly<Record<string, PartDefinition>>;

/** The parts that were created from some definitions, under the same names. */
export type PartsOf<Definitions extends PartDefinitions> = {
  readonly [Name in keyof Definitions]: ReturnType<Definitions[Name]["create"]>;
};
