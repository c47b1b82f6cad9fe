import type { Clock, CodedError, Logger } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import type { Chunks, SnapshotEnd } from "../../core/partition-snapshot.ts";
import type { PartitionLimits } from "../../partition-config.ts";
import type { Deadlines } from "../deadlines.ts";
import type { ReplicaProgress } from "../replica-progress.ts";

/**
 * State that every replica derives from its log. `PartSet` knows the index that each part has
 * reached, and gives it every later frame once, in order. All calls are synchronous.
 * `PART_CONTRACT` in `testing/` checks a part.
 */
export interface Part<State> {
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
  /** While it is set, new batches are refused with it. */
  readonly refusal?: CodedError | undefined;
}

/**
 * A part that is stored in chunks, each under a key of its own. A chunk is written only when `save`
 * returns another array for it than before.
 *
 * `save` returns undefined until the part's first frame, and never afterwards. Until then snapshots
 * are those that every release reads. So the feature level of a part is checked where that frame is
 * proposed.
 */
export interface KeyedPart extends Part<Chunks | undefined> {
  /** Stored in keys and snapshots, so it never changes. Has no slash. */
  readonly name: string;
}

/** What a part may use of its replica. */
export interface PartContext {
  readonly state: ReplicaProgress;
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly limits: PartitionLimits;
  readonly logger: Logger;
}

export type PartFactory = (context: PartContext) => KeyedPart;
