import { type Logger, messageOf, type Time, type Timer } from "@stratalog/base";
import type { ErasureCut, Leftovers, LogEraser } from "@stratalog/log-store";
import type { PartitionReplica } from "./partition-replica.ts";
import { type RewrittenReplica, type RoundTools, roundRequest } from "./round-request.ts";

/** A pass that has failed is repeated after so many pauses, because it reads the whole log. */
const FAILURE_PAUSES = 16;
/** A pass waits for the newest marks, at most this long or a quarter of its deadline. */
const NEWEST_WAIT_MS_MAX = 600_000;

/** A tombstone that asks to remove the earlier records of its key. */
export interface ErasureMark {
  readonly offset: number;
  readonly timestampMs: number;
}

/** A running replica of a topic with erasure. */
export interface ErasedReplica {
  readonly withinMs: number;
  readonly mergeSpanMs: number;
  readonly log: LogEraser;
  readonly replica: RewrittenReplica &
    Pick<PartitionReplica, "logStartOffset" | "erasureHold" | "erasureLimit">;
  /** The first committed mark from an offset on. Missing one only delays its erasure. */
  findMark(fromOffset: number): Promise<ErasureMark | undefined>;
}

/** The oldest mark that a replica has not carried out. */
export interface PendingErasure {
  readonly offset: number;
  /** By its timestamp, but at least `waitedMs`. */
  readonly ageMs: number;
  /** Since this process has found it. A new replica finds marks that are years old. */
  readonly waitedMs: number;
  /** What keeps the pass from running now that it is due. */
  readonly obstacle: string | undefined;
  /** Whether the last pass for this mark ended with an error. */
  readonly hasFailed: boolean;
}

export interface EraserOptions extends RoundTools {
  readonly leftovers: Pick<Leftovers, "purgeWal">;
  /** Removes the replaced snapshots of all replicas from the disk. */
  purgeSnapshots(): Promise<void>;
  /** Stores the logs' progress. */
  checkpoint(): Promise<void>;
  /** Whether the write-ahead log may have records of a topic with erasure that has left this broker. */
  isWalStale(): boolean;
  /** Tells of a replica that has closed. */
  onClosed?(group: number): void;
  readonly time: Time;
  readonly logger: Logger;
  /** The pause between two sweeps. */
  readonly backoffMs: number;
}

interface DueMark extends ErasureMark {
  /** The log's erased offset when the mark was looked for. */
  readonly fromOffset: number;
  readonly foundMs: number;
  /** Set when the mark is due: the pass waits a while to take all marks below `endOffset`. */
  wait?: { readonly endOffset: number; readonly untilMs: number };
  /** Set once a part that may quote records has finished with those before the mark. */
  cut?: ErasureCut;
  failure?: { readonly reason: string; readonly retryMs: number } | undefined;
}

/**
 * Carries out the erasure marks of one broker's replicas, leaders and followers alike. A pass begins
 * when a replica's oldest mark has reached half of its deadline, and takes all marks so far. The
 * passes of one sweep share a purge of the write-ahead log.
 */
export class Eraser {
  readonly counts = { passes: 0 };
  readonly #options: EraserOptions;
  readonly #replicas = new Map<number, ErasedReplica>();
  readonly #marks = new WeakMap<LogEraser, DueMark>();
  #timer: Timer | undefined;
  #sweeping: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: EraserOptions) {
    this.#options = options;
  }

  /** By group. */
  get replicas(): ReadonlyMap<number, ErasedReplica> {
    return this.#replicas;
  }

  /** Adds a replica, or changes its deadline. */
  set(group: number, replica: ErasedReplica): void {
    this.#replicas.set(group, replica);
  }

  /** A pass under way ends at its next read or write. */
  delete(group: number): void {
    if (this.#replicas.delete(group)) this.#options.onClosed?.(group);
  }

  pendingOf(erased: ErasedReplica): PendingErasure | undefined {
    const { log, withinMs } = erased;
    const mark = this.#marks.get(log);
    if (mark === undefined || mark.fromOffset !== log.erasedOffset) return undefined;
    const { clock } = this.#options.time;
    const waitedMs = clock.monotonicMs() - mark.foundMs;
    const ageMs = Math.max(waitedMs, clock.wallMs() - mark.timestampMs);
    const isDue = ageMs >= withinMs / 2;
    const obstacle = isDue ? obstacleOf(erased, mark) : undefined;
    return {
      offset: mark.offset,
      ageMs,
      waitedMs,
      obstacle,
      hasFailed: mark.failure !== undefined,
    };
  }

  start(): void {
    const { time, backoffMs, logger } = this.#options;
    this.#timer = time.timers.after(backoffMs, () => {
      this.#sweeping = this.#sweep()
        .catch((error: unknown) => {
          if (!this.#isStopped) logger.warn({ error }, "an erasure was not finished; retrying");
        })
        .then(() => (this.#isStopped ? undefined : this.start()));
    });
  }

  /** Resolves when no log is in use any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#replicas.clear();
    await this.#sweeping;
  }

  async #sweep(): Promise<void> {
    const { leftovers } = this.#options;
    for (const [group, erased] of this.#replicas) await this.#advance(group, erased);
    const filtered = [...this.#replicas]
      .map(([group, { log, replica }]) => ({ group, log, replica, offset: log.filteredOffset }))
      .filter(({ log, offset }) => offset > log.erasedOffset);
    const isStale = this.#options.isWalStale();
    if (this.#isStopped || (filtered.length === 0 && !isStale)) return;
    if (!(await leftovers.purgeWal())) return;
    const quoting = filtered.filter(({ replica }) => replica.erasureHold !== undefined);
    for (const { replica } of quoting) if (!(await replica.saveSnapshot())) return;
    if (quoting.length > 0 || isStale) await this.#options.purgeSnapshots();
    for (const { group, log, offset } of filtered) {
      if (this.#replicas.get(group)?.log === log) await log.confirm(offset);
    }
    if (!this.#isStopped) await this.#options.checkpoint();
  }

  /** A failure concerns one log alone, which is tried again later. */
  async #advance(group: number, erased: ErasedReplica): Promise<void> {
    const { time, backoffMs, logger } = this.#options;
    const isWanted = (): boolean => this.#replicas.get(group)?.log === erased.log;
    let mark: DueMark | undefined;
    try {
      mark = await this.#dueMark(erased);
      if (mark !== undefined && isWanted()) await this.#pass(erased, mark, isWanted);
    } catch (error) {
      if (!isWanted()) return;
      const retryMs = time.clock.monotonicMs() + FAILURE_PAUSES * backoffMs;
      if (mark !== undefined) mark.failure = { reason: messageOf(error), retryMs };
      logger.warn({ group, error }, "records could not be erased; retrying later");
    }
  }

  async #dueMark(erased: ErasedReplica): Promise<DueMark | undefined> {
    const { log, withinMs } = erased;
    if (this.pendingOf(erased) === undefined) await this.#findMark(erased);
    const [mark, ageMs] = [this.#marks.get(log), this.pendingOf(erased)?.ageMs ?? 0];
    if (mark === undefined || ageMs < withinMs / 2 || log.filteredOffset > mark.offset) {
      return undefined;
    }
    const isPaused = this.#options.time.clock.monotonicMs() < (mark.failure?.retryMs ?? 0);
    return isPaused ? undefined : mark;
  }

  async #findMark(erased: ErasedReplica): Promise<void> {
    const { log, replica } = erased;
    const fromOffset = log.erasedOffset;
    // Deleted records stay in the first segment, and the index knows of no mark among them.
    const found =
      replica.logStartOffset > fromOffset
        ? { offset: replica.logStartOffset - 1, timestampMs: log.cleanedMs }
        : await erased.findMark(fromOffset);
    const foundMs = this.#options.time.clock.monotonicMs();
    if (found === undefined) this.#marks.delete(log);
    else this.#marks.set(log, { ...found, fromOffset, foundMs });
  }

  async #pass(erased: ErasedReplica, mark: DueMark, isWanted: () => boolean): Promise<void> {
    const { log, replica, mergeSpanMs, withinMs } = erased;
    const { highWatermark, erasureHold } = replica;
    const nowMs = this.#options.time.clock.monotonicMs();
    const untilMs = nowMs + Math.min(withinMs / 4, NEWEST_WAIT_MS_MAX);
    const wait = (mark.wait ??= { endOffset: highWatermark, untilMs });
    // The newest marks cannot be carried out until the jobs before them are finished, the key index
    // and the archive have their segment, and its commit is stored. Waiting saves a second pass.
    const dueOffset = Math.max(mark.offset, nowMs < wait.untilMs ? wait.endOffset - 1 : 0);
    if (erasureHold !== undefined) {
      const offset = Math.min(erasureHold.offset, highWatermark);
      // The reset of a queue moves its hold back.
      if (offset < (mark.cut?.offset ?? Infinity)) delete mark.cut;
      if (offset <= dueOffset) return;
      mark.cut ??= { offset, index: erasureHold.index };
    }
    if (await log.seal(dueOffset, mark.cut)) return;
    const isFiltered = await this.#options.semaphore.run(() => {
      const request = roundRequest(this.#options, replica, replica.erasureLimit, isWanted);
      return log.filter({ ...request, policy: { mergeSpanMs } }, dueOffset, mark.cut);
    });
    mark.failure = undefined;
    if (isFiltered) this.counts.passes++;
  }
}

function obstacleOf(
  { log, replica }: ErasedReplica,
  { offset, failure }: DueMark,
): string | undefined {
  if (log.damagedEndOffset !== undefined) {
    return `the segment before offset ${log.damagedEndOffset} has a damaged range without a good copy so far`;
  }
  if (failure !== undefined) return failure.reason;
  const { stableOffset, highWatermark, erasureHold } = replica;
  if (erasureHold !== undefined && erasureHold.offset <= offset) return erasureHold.reason;
  const { compactableOffset, compactionHold } = replica.erasureLimit;
  const limit = Math.min(stableOffset, compactableOffset);
  // A segment is rewritten as a whole, so a record after the mark can hold it back too.
  if (limit >= highWatermark && limit > offset) return undefined;
  if (limit === compactableOffset) return compactionHold?.reason;
  return `a transaction is open at offset ${limit}`;
}
