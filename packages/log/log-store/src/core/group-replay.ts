import { type GroupCheckpoint, groupKey, type SegmentInfo } from "./checkpoint-format.ts";
import type { FrameHeader } from "./frame-codec.ts";
import type { StoredHardState } from "./hard-state.ts";
import { LogShape } from "./log-shape.ts";
import type { StoredMembership } from "./membership.ts";
import type { Placement } from "./placement.ts";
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
  /** The WAL adds nothing to the checkpoint. */
  readonly isCurrent: boolean;
  /** The log in synced segments: the checkpoint, advanced to the last of the `placements`. */
  readonly synced: GroupCheckpoint;
  readonly placements: readonly Placement[];
  /** Headers of the WAL's frames that are kept from the segments instead of appended, ascending. */
  readonly placed: readonly FrameHeader[];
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
 * only in `finish`, because a later record may still truncate it.
 */
export class GroupReplay {
  readonly #checkpoint: GroupCheckpoint;
  #synced: GroupCheckpoint;
  readonly #placements: Placement[] = [];
  #headers: FrameHeader[] = [];
  /** The log after the records so far. */
  readonly #shape: LogShape;
  #hasLogRecords = false;
  #isDropped = false;
  #reset: LogReset | undefined;
  /** Last frame that is kept from the segments; those of the WAL follow. */
  #cutIndex: number;
  #cutOffset: number;
  #hardState: StoredHardState;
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
    this.#synced = checkpoint;
    this.#shape = new LogShape(checkpoint.descriptor.group, checkpoint);
    this.#hardState = checkpoint.hardState;
    this.#damage = checkpoint.damage ?? walDamage;
  }

  /** Applies the next record of the group, unless the checkpoint already covers it. */
  apply(record: WalRecord, at: RecordPlace): void {
    if (at.batch <= this.#checkpoint.batch || this.#isDropped) return;
    this.#hasLogRecords ||= record.type !== "hard-state";
    switch (record.type) {
      case "entry":
        if (this.#append(record.header, at)) this.#addToRun(record.header.index, at);
        break;
      case "placed":
        this.#append(record.header, at);
        break;
      case "segments":
        this.#applySegments(record.segments);
        break;
      case "hard-state":
        this.#hardState = record.hardState;
        break;
      case "membership":
        this.#shape.membership = record.membership;
        break;
      case "truncate":
        this.#applyTruncate(record.from, record.nextOffset);
        break;
      case "reset":
        this.#runs = [];
        this.#mustBeginRun = true;
        this.#reset = record.reset;
        this.#headers = [];
        this.#shape.reset(record.reset);
        this.#cutIndex = record.reset.index;
        this.#cutOffset = record.reset.nextOffset;
        break;
      case "drop":
        // The record may be about an earlier replica of the same group.
        this.#isDropped = record.replicaEpoch === this.#checkpoint.descriptor.replicaEpoch;
        break;
    }
  }

  /** False when the frame does not continue the log, which is damage. */
  #append(header: FrameHeader, at: RecordPlace): boolean {
    const { index, baseOffset, term } = header;
    const { lastIndex, nextOffset, runs } = this.#shape;
    if (index !== lastIndex + 1 || baseOffset !== nextOffset || term < runs.lastTerm) {
      this.#damage ??=
        `WAL batch ${at.batch} has entry ${index} at offset ${baseOffset}, ` +
        `expected ${lastIndex + 1} at ${nextOffset} from term ${runs.lastTerm} on (${at.where})`;
      return false;
    }
    this.#shape.append(header);
    this.#headers.push(header);
    return true;
  }

  /** The whole log so far is in synced segments, so no earlier entry has to be appended. */
  #applySegments(segments: readonly SegmentInfo[]): void {
    const bounds = this.#shape.bounds();
    const keptIndex = this.#reset === undefined ? this.#cutIndex : -1;
    this.#placements.push({ segments, firstIndex: bounds.firstIndex, keptIndex });
    const logStartOffset = Math.max(this.#synced.logStartOffset, this.#reset?.nextOffset ?? 0);
    this.#synced = { ...this.#synced, ...bounds, logStartOffset };
    this.#reset = undefined;
    this.#cutIndex = bounds.lastIndex;
    this.#cutOffset = bounds.nextOffset;
    this.#runs = [];
  }

  #addToRun(index: number, at: RecordPlace): void {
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
    const commit = Math.max(this.#hardState.commit, this.#shape.firstIndex - 1);
    if (from <= commit) {
      this.#damage ??= `WAL truncates at ${from}, below the commit point ${commit}`;
      return;
    }
    if (from > this.#shape.lastIndex) return;
    while ((this.#runs.at(-1)?.fromIndex ?? -1) >= from) this.#runs.pop();
    const last = this.#runs.at(-1);
    if (last !== undefined && last.toIndex >= from) last.toIndex = from - 1;
    this.#mustBeginRun = true;
    this.#headers.length = this.#headers.findLastIndex(({ index }) => index < from) + 1;
    this.#shape.truncateSuffix(from, nextOffset);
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
    if (this.#hardState.commit > this.#shape.lastIndex) {
      const { commit } = this.#hardState;
      const key = groupKey(this.#checkpoint.descriptor.group);
      this.#damage ??=
        `the log ends at ${this.#shape.lastIndex}, below the commit point ${commit}: ` +
        `kv/ has an old value of "${key}", or wal/ lacks its end`;
    }
    const [old, now] = [this.#checkpoint.hardState, this.#hardState];
    const isSameState = old.term === now.term && old.vote === now.vote && old.commit === now.commit;
    return {
      checkpoint: this.#checkpoint,
      isCurrent: isSameState && !this.#hasLogRecords,
      synced: this.#synced,
      placements: this.#placements,
      placed: this.#headers.filter(({ index }) => index <= this.#cutIndex),
      isDropped: this.#isDropped,
      reset: this.#reset,
      cutIndex: this.#cutIndex,
      cutOffset: this.#cutOffset,
      runs: this.#runs,
      lastIndex: this.#shape.lastIndex,
      hardState: this.#hardState,
      membership: this.#shape.membership,
      damage: this.#damage,
    };
  }
}
