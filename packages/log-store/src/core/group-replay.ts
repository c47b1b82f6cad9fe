import { type GroupCheckpoint, groupKey } from "./checkpoint-format.ts";
import type { StoredHardState } from "./hard-state.ts";
import type { StoredMembership } from "./membership.ts";
import type { LogReset, WalRecord } from "./wal-records.ts";

/**
 * Consecutive entries of one group that recovery keeps, all from one WAL batch. `firstRecord` and
 * `lastRecord` are positions in the batch; `fromIndex` and `toIndex` are log indexes. Both ranges
 * are inclusive.
 */
export interface ReplayRun {
  readonly batch: number;
  readonly firstRecord: number;
  lastRecord: number;
  readonly fromIndex: number;
  toIndex: number;
  readonly isBroken: boolean;
  /** File and position, for error messages. */
  readonly where: string;
}

/** Position of a record in the WAL. */
export interface RecordPlace {
  readonly batch: number;
  /** Position in the batch's list of records. */
  readonly ordinal: number;
  /** The payload does not match its checksum. */
  readonly isBroken: boolean;
  /** File and position of the batch, for error messages. */
  readonly where: string;
}

/** What recovery has to do for one group. */
export interface GroupPlan {
  readonly checkpoint: GroupCheckpoint;
  /** The group was dropped: recovery removes its keys and files. */
  readonly isDropped: boolean;
  /**
   * The log was replaced by a snapshot: recovery removes all segments, and the log continues after
   * this point.
   */
  readonly reset: LogReset | undefined;
  /** Segments are cut after this index. */
  readonly cutIndex: number;
  /** The next offset after `cutIndex`. */
  readonly cutOffset: number;
  /** Entries of the WAL to append after the cut, in order. */
  readonly runs: readonly ReplayRun[];
  readonly lastIndex: number;
  readonly hardState: StoredHardState;
  readonly membership: StoredMembership | undefined;
  /** Why the replica may not vote, lead or acknowledge. */
  readonly damage: string | undefined;
}

/**
 * Replays the WAL records of one group over its checkpoint, without payloads. The result is a cut
 * of the segments and a list of entries to append. An entry with a wrong checksum counts as damage
 * only in `finish`, because a later record may still truncate it. Created by `Recovery`.
 */
export class GroupReplay {
  readonly #checkpoint: GroupCheckpoint;
  #isDropped = false;
  #reset: LogReset | undefined;
  /** Last frame that is kept from the segments; those of the WAL follow. */
  #cutIndex: number;
  #cutOffset: number;
  #lastIndex: number;
  #nextOffset: number;
  #hardState: StoredHardState;
  #membership: StoredMembership | undefined;
  /** Frames from the WAL, in runs without a gap. */
  #runs: ReplayRun[] = [];
  /**
   * Entries after a truncation begin a new run, because entries of a batch may replace others of
   * the same batch.
   */
  #mustBeginRun = true;
  #damage: string | undefined;

  /** `walDamage`: set when the WAL as a whole cannot be trusted. */
  constructor(checkpoint: GroupCheckpoint, walDamage?: string) {
    this.#checkpoint = checkpoint;
    this.#cutIndex = checkpoint.lastIndex;
    this.#cutOffset = checkpoint.nextOffset;
    this.#lastIndex = checkpoint.lastIndex;
    this.#nextOffset = checkpoint.nextOffset;
    this.#hardState = checkpoint.hardState;
    this.#membership = checkpoint.membership;
    this.#damage = checkpoint.damage ?? walDamage;
  }

  /** Applies the next record of the group, unless the checkpoint already covers it. */
  apply(record: WalRecord, at: RecordPlace): void {
    if (at.batch <= this.#checkpoint.batch || this.#isDropped) return;
    switch (record.type) {
      case "entry":
        this.#applyEntry(record, at);
        break;
      case "hard-state":
        this.#hardState = record.hardState;
        break;
      case "membership":
        this.#membership = record.membership;
        break;
      case "truncate":
        this.#applyTruncate(record.from, record.nextOffset);
        break;
      case "reset":
        this.#runs = [];
        this.#mustBeginRun = true;
        this.#reset = record.reset;
        this.#lastIndex = record.reset.index;
        this.#nextOffset = record.reset.nextOffset;
        this.#cutIndex = record.reset.index;
        this.#cutOffset = record.reset.nextOffset;
        break;
      case "drop":
        // The record may be about an earlier replica of the same group.
        this.#isDropped = record.replicaEpoch === this.#checkpoint.descriptor.replicaEpoch;
        break;
    }
  }

  #applyEntry(record: WalRecord & { type: "entry" }, at: RecordPlace): void {
    const { index, baseOffset, span } = record.header;
    if (index !== this.#lastIndex + 1 || baseOffset !== this.#nextOffset) {
      this.#damage ??=
        `WAL batch ${at.batch} has entry ${index} at offset ${baseOffset}, ` +
        `expected ${this.#lastIndex + 1} at ${this.#nextOffset} (${at.where})`;
      return;
    }
    this.#lastIndex = index;
    this.#nextOffset += span;
    const last = this.#runs.at(-1);
    const continuesRun = last?.batch === at.batch && last.isBroken === at.isBroken;
    if (continuesRun && !this.#mustBeginRun) {
      last.lastRecord = at.ordinal;
      last.toIndex = index;
    } else {
      const { batch, ordinal, isBroken, where } = at;
      const records = { firstRecord: ordinal, lastRecord: ordinal };
      this.#runs.push({ batch, ...records, fromIndex: index, toIndex: index, isBroken, where });
      this.#mustBeginRun = false;
    }
  }

  #applyTruncate(from: number, nextOffset: number): void {
    if (from <= this.#hardState.commit) {
      this.#damage ??= `WAL truncates at ${from}, below the commit point ${this.#hardState.commit}`;
      return;
    }
    if (from > this.#lastIndex) return;
    while ((this.#runs.at(-1)?.fromIndex ?? -1) >= from) this.#runs.pop();
    const last = this.#runs.at(-1);
    if (last !== undefined && last.toIndex >= from) last.toIndex = from - 1;
    this.#mustBeginRun = true;
    this.#lastIndex = from - 1;
    this.#nextOffset = nextOffset;
    if (from <= this.#cutIndex) {
      this.#cutIndex = from - 1;
      this.#cutOffset = nextOffset;
    }
  }

  finish(): GroupPlan {
    const broken = this.#runs.find((run) => run.isBroken);
    if (broken !== undefined) {
      this.#damage ??= `entry ${broken.fromIndex} in WAL batch ${broken.batch} fails its checksum (${broken.where})`;
    }
    if (this.#hardState.commit > this.#lastIndex) {
      const { commit } = this.#hardState;
      const key = groupKey(this.#checkpoint.descriptor.group);
      this.#damage ??=
        `the log ends at ${this.#lastIndex}, below the commit point ${commit}: ` +
        `kv/ has an old value of "${key}", or wal/ lacks its end`;
    }
    return {
      checkpoint: this.#checkpoint,
      isDropped: this.#isDropped,
      reset: this.#reset,
      cutIndex: this.#cutIndex,
      cutOffset: this.#cutOffset,
      runs: this.#runs,
      lastIndex: this.#lastIndex,
      hardState: this.#hardState,
      membership: this.#membership,
      damage: this.#damage,
    };
  }
}
