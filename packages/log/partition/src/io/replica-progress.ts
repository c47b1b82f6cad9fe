import { assert, present } from "@stratalog/base";
import type { BatchRange, BatchRead } from "@stratalog/log-store";
import type { Replication } from "@stratalog/raft-host";
import type { DeletedTimes } from "../core/deleted-times.ts";
import { TimeMap } from "../core/time-map.ts";
import { TransactionTable } from "../core/transaction-table.ts";
import type { ArchivedRecords } from "../ports/archived-records.ts";
import type { ReplicaLog } from "../ports/replica-log.ts";

/**
 * State that the write path, the read path and the parts of one replica share.
 *
 * Invariants: highWatermark ≤ the end of the log, and ≤ appliedEndOffset. It never decreases;
 * appliedIndex and appliedEndOffset do so only in `restartAt`.
 */
export class ReplicaProgress {
  topic: string;
  readonly partition: number;
  readonly log: ReplicaLog;
  readonly transactions = new TransactionTable();
  readonly timeMap = new TimeMap();
  /** Set by the log start. */
  deleted: DeletedTimes | undefined;
  /** Set by the log start: a time by which the log had its present start. */
  trimmedByMs = 0;
  #replication: Replication | undefined;
  #highWatermark: number;
  #appliedIndex: number;
  #appliedEndOffset: number;
  /**
   * Bytes of data frames that were committed since the replica was opened. A waiting fetch wakes
   * when this reaches its target.
   */
  committedBytes = 0;
  /** The last batch that this replica acknowledged as committed before it had applied it. */
  acknowledgedBaseOffset = -1;
  isClosed = false;
  /** Set by the part that archives the partition, while it does. */
  archive: ArchivedRecords | undefined;
  /**
   * Set by the part that acts on batches before they commit, while it leads. It is called in the
   * middle of an append, so it must neither throw nor propose.
   */
  onProposed: ((batch: Uint8Array) => void) | undefined;

  constructor(options: {
    readonly topic: string;
    readonly partition: number;
    readonly log: ReplicaLog;
    readonly appliedIndex: number;
    readonly appliedEndOffset: number;
  }) {
    this.topic = options.topic;
    this.partition = options.partition;
    this.log = options.log;
    this.#appliedIndex = options.appliedIndex;
    this.#appliedEndOffset = options.appliedEndOffset;
    const { hardState, lastIndex, firstIndex, logStartOffset, nextOffset } = options.log;
    // A leader's snapshot is stored before the log is replaced. A crash in between leaves the old
    // log, whose end may never have been committed, so none of its frames counts as applied.
    const isOldLog = lastIndex < options.appliedIndex;
    const knownIndex = isOldLog ? 0 : Math.min(hardState.commit, options.appliedIndex);
    options.log.appliedIndex = Math.max(knownIndex, firstIndex - 1);
    this.#highWatermark = isOldLog
      ? logStartOffset
      : Math.min(options.appliedEndOffset, nextOffset);
  }

  /** Name of the replica in messages. */
  get name(): string {
    return `${this.topic}/${this.partition}`;
  }

  get replication(): Replication {
    return present(this.#replication, `Raft group of ${this.name}`);
  }

  attach(replication: Replication): void {
    assert(this.#replication === undefined, () => `${this.name} has its Raft group already`);
    this.#replication = replication;
  }

  get isLeader(): boolean {
    return !this.isClosed && this.#replication?.role === "leader";
  }

  /** The first offset that clients can read. The log on this disk may begin later. */
  get startOffset(): number {
    return this.archive?.startOffset ?? this.log.logStartOffset;
  }

  /** Like that of the log, but from `startOffset` on: it may wait for the archive. */
  readBatches(range: BatchRange): BatchRead | Promise<BatchRead> {
    const read = this.log.readBatches(range);
    if (this.archive === undefined) return read;
    const orArchived = (local: BatchRead): BatchRead | Promise<BatchRead> =>
      local.kind === "batches" ? local : (this.archive?.read(range) ?? local);
    return read instanceof Promise ? read.then(orArchived) : orArchived(read);
  }

  /** End offset of the records that are known to be committed. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** End offset of the records whose transactions have ended. */
  get stableOffset(): number {
    const { oldest } = this.transactions;
    if (oldest === undefined) return this.#highWatermark;
    // A state that another replica handed over may be ahead of the log.
    return Math.min(oldest.firstOffset, this.#highWatermark);
  }

  /**
   * Index of the last entry that the parts and the offsets here reflect. After a restart
   * it may be ahead of `log.appliedIndex`, the last entry that Raft has delivered.
   */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** End offset after that entry. */
  get appliedEndOffset(): number {
    return this.#appliedEndOffset;
  }

  /** Raises the log start to that of the stored snapshot. */
  restoreLogStart(offset: number): void {
    const { log } = this;
    log.setLogStart(Math.min(offset, log.nextOffset));
    // An old log has nothing committed but what lies below its start.
    if (log.lastIndex < this.#appliedIndex) this.#highWatermark = log.logStartOffset;
  }

  /**
   * The parts now hold a leader's snapshot. It may be older than one that was stored before a crash
   * and never replaced the log.
   */
  restartAt(index: number, endOffset: number): void {
    this.#appliedIndex = index;
    this.#appliedEndOffset = endOffset;
    this.advance(index, endOffset);
  }

  /**
   * Records an applied entry; `endOffset` is the offset after it. Returns whether more records
   * became visible.
   */
  advance(index: number, endOffset: number): boolean {
    this.log.appliedIndex = index;
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
    this.#appliedEndOffset = Math.max(this.#appliedEndOffset, endOffset);
    if (endOffset <= this.#highWatermark) return false;
    this.#highWatermark = endOffset;
    return true;
  }
}
