import { CodedError, slowestWallMs } from "@stratalog/base";
import type { AbortedRange } from "@stratalog/record-batch";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import {
  type CleaningState,
  lastAgreedOffset,
  NEVER_CLEANED,
  provenOffset,
  withAgreement,
} from "../../core/compaction/cleaning-state.ts";
import {
  afterRound,
  bytesOf,
  type CompactionPolicy,
  type ErasureCut,
  isDirty,
  isOverdue,
  planErasure,
  planRound,
  type PlanTime,
  type RoundOutcome,
  type RoundPlan,
} from "../../core/compaction/round-plan.ts";
import { isKeptOpen } from "../../core/roll-policy.ts";
import { type Outcomes, packRanges } from "../../core/compaction/settlement.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import type { CompactionFilter } from "../../ports/compaction-filter.ts";
import type { GroupEntry } from "../groups/group-entry.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";
import { CleaningRound } from "./cleaning-round.ts";
import { LastRecord } from "./last-record.ts";

/** How far one replica's log is compacted. */
export interface CompactionStatus {
  /** Below this offset each key occurs once. */
  readonly cleanOffset: number;
  /** The backlog: bytes that no pass has covered, with those of the active segment. */
  readonly dirtyBytes: number;
  /** The gain: bytes that compaction has removed from this replica. */
  readonly removedBytes: number;
  /** From 0 to 1 while a round runs. */
  readonly progress: number | undefined;
  /** Wall clock at the end of the last round. */
  readonly lastCleanedMs: number | undefined;
}

/** What a replica knows of the transactions in its log. */
export interface LogTransactions extends Outcomes {
  /** First byte of the commands that begin and end them. */
  readonly endTag: number;
  /** Those of one producer are ascending. */
  abortedRanges(): readonly AbortedRange[];
  /** Makes durable which of them have ended. Resolves with false if that failed. */
  save(): Promise<boolean>;
}

/** What a round needs beside the log. */
export interface CleaningRequest<Policy = CompactionPolicy> {
  readonly policy: Policy;
  readonly filter: CompactionFilter;
  readonly pace: CleaningPace;
  /** Records below it are committed, and their transactions have ended. */
  readonly stableOffset: number;
  readonly transactions: LogTransactions;
  /** Base offsets of the batches that the replica remembers of its producers. */
  pinnedOffsets(): readonly number[];
  onRemoved?(sizeBytes: number): void;
}

/** What a round of either kind needs. */
export type RoundRequest = CleaningRequest<Pick<CompactionPolicy, "mergeSpanMs">>;

/**
 * Compacts one log by key, and carries out its erasure marks. Callers make one call at a time, and
 * none after the store was closed.
 */
export class LogCleaner {
  readonly #entry: GroupEntry;
  readonly #store: OpenStoreDependencies;
  readonly #isDiskFull: () => boolean;
  readonly #lastRecord: LastRecord;
  #round: CleaningRound | undefined;
  /** Whether the last round has ended in damage. */
  #hasMetDamage = false;

  constructor(entry: GroupEntry, store: OpenStoreDependencies, isDiskFull: () => boolean) {
    this.#entry = entry;
    this.#store = store;
    this.#isDiskFull = isDiskFull;
    this.#lastRecord = new LastRecord(entry.log);
  }

  status(): CompactionStatus {
    const { state, log } = this.#entry;
    const { cleanOffset, removedBytes, cleanedMs } = state.cleaning;
    const dirty = log.segments().filter((segment) => isDirty(segment, state.cleaning));
    return {
      cleanOffset,
      dirtyBytes: bytesOf(dirty) + state.pendingBytes,
      removedBytes,
      progress: this.#round?.progress,
      lastCleanedMs: cleanedMs === 0 ? undefined : cleanedMs,
    };
  }

  /** The clean offset that survives a crash. Other replicas may rely only on this one. */
  get durableCleanOffset(): number {
    const durable = this.#entry.writer.durableCheckpoint;
    return provenOffset(durable?.cleaning ?? NEVER_CLEANED, durable?.logStartOffset ?? 0);
  }

  /** Whether a pass needs more rounds. */
  get isInPass(): boolean {
    const { cleanOffset, resumeOffset } = this.#entry.state.cleaning;
    return resumeOffset > cleanOffset;
  }

  /** Whether tombstones or ends of transactions may be waiting for `agree`. */
  get awaitsAgreement(): boolean {
    const { cleaning } = this.#entry.state;
    const { tombstoneOffset, endCommandOffset = Infinity } = cleaning;
    const waitingFrom = Math.min(tombstoneOffset, endCommandOffset);
    return this.durableCleanOffset > Math.max(waitingFrom, lastAgreedOffset(cleaning));
  }

  /** Every replica is durably clean below an offset. The retention of tombstones there begins now. */
  agree(offset: number, { deleteRetentionMs }: CompactionPolicy): void {
    const { clock } = this.#store.settings;
    const agreement = { offset, wallMs: clock.wallMs() };
    const nowMs = slowestWallMs(clock, deleteRetentionMs);
    this.#update(withAgreement(this.#entry.state.cleaning, agreement, deleteRetentionMs, nowMs));
  }

  /** The offset up to which the policy asks for a round now, whether or not one can run. */
  dueOffset(policy: CompactionPolicy): number | undefined {
    const { cleaning } = this.#entry.state;
    const segments = this.#entry.log.segments();
    // Without a last offset no tombstone is due, since the last record rightly stays for good.
    const unheld = { stableIndex: Infinity, stableOffset: Infinity, lastOffset: 0 };
    const plan = planRound({ segments, cleaning, ...unheld }, policy, this.#now());
    return (plan?.segments.at(-1) ?? this.#overdueActive(policy))?.nextOffset;
  }

  /** Seals the active segment when its records have waited too long. */
  async sealOverdue(policy: CompactionPolicy): Promise<void> {
    if (this.#overdueActive(policy) !== undefined) await this.#entry.writer.sealNewest();
  }

  #overdueActive(policy: CompactionPolicy): SegmentInfo | undefined {
    const { segments, state, log, isDropped } = this.#entry;
    const newest = segments.list.at(-1)?.info;
    if (isDropped || newest?.isSealed !== false || !isDirty(newest, state.cleaning))
      return undefined;
    if (newest.baseOffset < state.wantedCleanOffset) return newest;
    const nowMs = this.#store.settings.clock.wallMs();
    // A small table would otherwise never be compacted. The pass also merges the file away.
    const startsPass =
      isKeptOpen(newest, segments.context.limits, nowMs) &&
      newest.sizeBytes >= policy.minDirtyRatio * log.sizeBytes;
    return startsPass || isOverdue(newest, policy, nowMs) ? newest : undefined;
  }

  /**
   * Runs a round if one is due; resolves with whether one was completed. Readers see its result at
   * once, and the next checkpoint makes it durable. After a rejection the log is valid, unless the
   * code is STORAGE_DAMAGED.
   */
  clean(request: CleaningRequest): Promise<boolean> {
    return this.#rewrite(() => this.#clean(request));
  }

  /**
   * Carries out all erasure marks in the segments that can be rewritten now, unless those end
   * before the mark at `dueOffset`. Resolves with whether it has, and fails as `clean` does.
   */
  erase(request: RoundRequest, dueOffset: number, cut?: ErasureCut): Promise<boolean> {
    return this.#rewrite(() => this.#erase(request, dueOffset, cut));
  }

  async #rewrite(work: () => Promise<boolean>): Promise<boolean> {
    const { rewrites, damage } = this.#entry;
    try {
      return await rewrites.run(work);
    } catch (error) {
      if (this.#entry.isDropped) return false;
      if (!CodedError.is(error) || error.code !== "STORAGE_DAMAGED") throw error;
      await damage.recover(error, { mayWait: false, isRepeated: this.#hasMetDamage });
      this.#hasMetDamage = true;
      return false;
    }
  }

  async #clean(request: CleaningRequest): Promise<boolean> {
    const { state, log } = this.#entry;
    const plan = await this.#prepare(request);
    const outcome = plan && (await this.#run(plan, request));
    if (plan === undefined || outcome === undefined) return false;
    // The others may remove the ends once this replica is clean beyond them. From then on it must
    // never return to a state in which their transactions are open: a copy could inherit that.
    if (outcome.endCommandOffset !== undefined && !(await request.transactions.save())) {
      const message = "the state of transactions could not be stored; free some space";
      throw new CodedError("STORAGE_FULL", message);
    }
    if (outcome.unreadable !== undefined && outcome.unreadable.to > log.logStartOffset) {
      const message = "compaction cannot read batches between these offsets; later tombstones stay";
      this.#store.settings.logger.warn({ group: state.group, ...outcome.unreadable }, message);
    }
    const cleanedMs = Math.floor(this.#store.settings.clock.wallMs());
    this.#update({ ...afterRound(state.cleaning, plan, outcome), cleanedMs });
    this.#hasMetDamage = false;
    return true;
  }

  /** No repair runs between the rounds, so none brings back what an earlier round has removed. */
  async #erase(request: RoundRequest, dueOffset: number, cut?: ErasureCut): Promise<boolean> {
    const { state } = this.#entry;
    const planUpTo = (keysTo: number, commitIndex: number): RoundPlan | undefined => {
      const log = this.#planned(request.stableOffset, commitIndex);
      return log && planErasure(log, { keysFrom: state.filteredOffset, keysTo }, cut?.index);
    };
    const wanted = planUpTo(cut?.offset ?? Infinity, state.hardState.commit);
    if (wanted === undefined || wanted.keysTo <= dueOffset) return false;
    const commitIndex = await this.#checkpointThrough(wanted);
    // When the marks' keys do not fit into memory, a further round takes the older ones.
    for (let { keysTo } = wanted; keysTo > state.filteredOffset;) {
      const plan = planUpTo(keysTo, commitIndex);
      const outcome = plan?.keysTo === keysTo ? await this.#run(plan, request) : undefined;
      if (outcome === undefined) return false;
      if (outcome.unreadable !== undefined) {
        const { from, to } = outcome.unreadable;
        const message = `the records of a batch between offsets ${from} and ${to} are malformed`;
        throw new CodedError("CORRUPT_BATCH", `${message}, and may be of any key`);
      }
      keysTo = outcome.coveredFrom;
    }
    state.filteredOffset = wanted.keysTo;
    this.#hasMetDamage = false;
    return true;
  }

  /** Makes what was cleaned durable, and removes the replaced files. */
  async persist(): Promise<void> {
    const { state, writer, isDropped } = this.#entry;
    const durable = writer.durableCheckpoint?.cleaning ?? NEVER_CLEANED;
    if (!isDropped && durable !== state.cleaning) await this.#store.checkpoint();
  }

  /** The round that is due, once a checkpoint covers its segments. */
  async #prepare(request: CleaningRequest): Promise<RoundPlan | undefined> {
    const { state } = this.#entry;
    const { stableOffset, transactions } = request;
    // A log is read for its last record only when a round may be due.
    const wanted = this.#plan(request, state.hardState.commit, stableOffset - 1);
    if (wanted === undefined) return undefined;
    const commitIndex = await this.#checkpointThrough(wanted);
    const lastOffset = await this.#lastRecord.offsetBelow(stableOffset, transactions);
    return this.#plan(request, commitIndex, lastOffset);
  }

  /**
   * Recovery may take newer segments' bounds from the WAL, which knows of no rewrite. Resolves
   * with the commit index of the last checkpoint.
   */
  async #checkpointThrough({ segments }: RoundPlan): Promise<number> {
    const { writer } = this.#entry;
    const checkpointedIndex = (): number => writer.durableCheckpoint?.hardState.commit ?? 0;
    if ((segments.at(-1)?.lastIndex ?? 0) > checkpointedIndex()) {
      writer.markForCheckpoint();
      await this.#store.checkpoint();
    }
    return checkpointedIndex();
  }

  #plan(
    { policy, stableOffset }: CleaningRequest,
    commitIndex: number,
    lastOffset: number,
  ): RoundPlan | undefined {
    const { state } = this.#entry;
    const log = this.#planned(stableOffset, commitIndex);
    if (log === undefined || log.segments.length === 0) return undefined;
    const isWanted = state.cleaning.cleanOffset < state.wantedCleanOffset;
    const urgent = isWanted ? { ...policy, minDirtyRatio: 0 } : policy;
    return planRound({ ...log, lastOffset }, urgent, this.#now());
  }

  /** The log as the planner sees it; undefined while no round may run. */
  #planned(stableOffset: number, commitIndex: number) {
    const { state, log, isDropped } = this.#entry;
    if (isDropped || state.damage !== undefined || this.#store.hasFailed) return undefined;
    // A round cannot know which records the missing ones supersede.
    if (this.#entry.damage.damagedSegments.length > 0) return undefined;
    const segments = log.segments();
    // Segments from before a reset stay in the list until it is flushed.
    if ((segments[0]?.baseIndex ?? log.firstIndex) !== log.firstIndex) return undefined;
    const stableIndex = Math.min(commitIndex, state.flushedIndex, state.appliedIndex);
    const { cleaning, shape } = state;
    return { segments, stableIndex, stableOffset, cleaning, firstOffset: shape.firstOffset };
  }

  #now(): PlanTime {
    const { clock } = this.#store.settings;
    return { wallMs: clock.wallMs(), slowestMs: (windowMs) => slowestWallMs(clock, windowMs) };
  }

  async #run(plan: RoundPlan, request: RoundRequest): Promise<RoundOutcome | undefined> {
    const { filter, pace, policy, transactions } = request;
    const { segments, passEndOffset: _end, skipsOldest: _skips, ...rules } = plan;
    const { endsExpiredOffset } = rules;
    const { list, context } = this.#entry.segments;
    const { group, indexIntervalBytes } = context;
    const planned = new Set(segments);
    const round = new CleaningRound({
      entry: this.#entry,
      sources: list.filter(({ info }) => planned.has(info)),
      filter,
      pace,
      mergeSpanMs: policy.mergeSpanMs,
      diskReserveBytes: this.#store.settings.diskReserveBytes,
      isDiskFull: this.#isDiskFull,
      checkpoint: () => this.#store.checkpoint(),
      onRemoved: (sizeBytes) => request.onRemoved?.(sizeBytes),
    });
    const pinnedOffsets = request.pinnedOffsets();
    const { endTag } = transactions;
    const abortedRanges = packRanges(transactions.abortedRanges());
    await filter.begin({
      group,
      indexIntervalBytes,
      ...rules,
      pinnedOffsets,
      endTag,
      abortedRanges,
    });
    const { cleaning } = this.#entry.state;
    // Before the round, because it may end anywhere.
    if ((cleaning.endCommandOffset ?? Infinity) < endsExpiredOffset) {
      const endsRemovedBelow = Math.max(cleaning.endsRemovedBelow ?? 0, endsExpiredOffset);
      this.#update({ ...cleaning, endsRemovedBelow });
    }
    this.#round = round;
    const running = round.run();
    await Promise.allSettled([running]);
    this.#round = undefined;
    const [isComplete, outcome] = await Promise.all([running, filter.end()]);
    return isComplete ? outcome : undefined;
  }

  #update(cleaning: CleaningState): void {
    const { state, writer } = this.#entry;
    if (cleaning === state.cleaning) return;
    state.cleaning = cleaning;
    writer.markForCheckpoint();
  }
}
