import { type Clock, CodedError, sleep, slowestWallMs } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import type { ScanRules } from "../core/batch-postings.ts";
import { runContentOf, type IndexSettings } from "../core/index-settings.ts";
import { type HashSeed, KeyHasher } from "../core/key-hash.ts";
import type { IndexSpan } from "../core/posting.ts";
import type { IndexDamage } from "../core/run-blocks.ts";
import type { Obsolete } from "../core/run-plan.ts";
import { marksOfRun, type TimeMark, windowStart, withMark } from "../core/time-marks.ts";
import { INDEX_LIMITS, type IndexLimits, type IndexOptions } from "./index-options.ts";
import { type FollowerHost, LogFollower } from "./log-follower.ts";
import { PostingStore } from "./posting-store.ts";
import { TombstoneFinder } from "./tombstone-finder.ts";

const FAILED_PAUSE_MS = 1_000;
/**
 * A table with fewer rows is not written early to free memory, because that would gain too little.
 */
const EARLY_FLUSH_ROWS_MIN = 1_024;
/**
 * After a crash the window resumes from when the broker last saved its clock. Runs stay this much
 * longer than the window, so that the index need not be rebuilt then.
 */
const CRASH_MARGIN_MS = 15_000;
/**
 * Only runs store the time marks, and a small segment may stay open for years. After a crash, all
 * of its message ids would otherwise count as new.
 */
const MARKS_UNSAVED_MS_MAX = 7 * 86_400_000;
/** Each clean stop writes a run. Those below this share of a table are cheap to merge again. */
const TINY_RUN_SHARE = 1 / 128;

type Task = "read" | "flush" | "clean-up";

/**
 * The open index of one replica, and its background work: reading the log, writing tables, merging
 * runs. It lasts until its settings change what is indexed, or a run is found damaged.
 */
export class ReplicaIndex implements FollowerHost {
  readonly store: PostingStore;
  readonly follower: LogFollower;
  readonly tombstones: TombstoneFinder;
  rules: ScanRules;
  readonly #context: PartContext;
  readonly #options: IndexOptions;
  readonly #limits: IndexLimits;
  readonly #seed: HashSeed;
  /** Message ids below this offset are filed bare, and the others under their keys. */
  readonly #keyedIdsOffset: number;
  readonly #tasks = new Map<Task, Promise<void>>();
  readonly #closing = new AbortController();
  #marks: readonly TimeMark[];
  #windowStartOffset = 0;
  #flushedBytes = 0;

  private constructor(
    context: PartContext,
    options: IndexOptions,
    settings: IndexSettings,
    store: PostingStore,
  ) {
    const { state } = context;
    this.#context = context;
    this.#options = options;
    this.#limits = { ...INDEX_LIMITS, ...options.limits };
    this.store = store;
    this.tombstones = new TombstoneFinder(store);
    this.#seed = store.seed ?? [options.random.below(2 ** 32), options.random.below(2 ** 32)];
    // Runs that name no such offset are from an earlier release, and have only bare ids.
    this.#keyedIdsOffset = store.runs.at(-1)?.info.keyedIdsOffset ?? store.endOffset;
    const hasher = new KeyHasher(this.#seed);
    this.rules = { settings, partition: state.partition, hasher };
    this.#marks = store.runs.at(-1)?.info.marks ?? [];
    this.follower = new LogFollower(context, options, store, this);
  }

  static async open(context: PartContext, options: IndexOptions, settings: IndexSettings) {
    const { log } = context.state;
    const { keyBuild, hasIds } = runContentOf(settings);
    const windowOffset = firstInWindow(context, settings.idWindowMs);
    const store = await PostingStore.open(options, {
      firstOffset: settings.keys === "off" ? windowOffset : log.logStartOffset,
      // The log may no longer have the tombstones of a lost run. Without them, the earlier runs
      // would bring deleted keys back.
      leastEndOffset: settings.keys === "off" ? 0 : (log.agreedCleanOffset ?? 0),
      fits: (run) =>
        run.keyBuild === keyBuild &&
        // A replica may have learned of the window only after indexing records that have ids.
        (run.hasIds || !hasIds || run.endOffset <= windowOffset) &&
        run.endOffset <= log.nextOffset &&
        run.lastEpoch === log.epochOf(run.endOffset - 1),
      onDamage: (path, damage) => logDamage(context, path, damage),
    });
    const index = new ReplicaIndex(context, options, settings, store);
    index.maintain();
    return index;
  }

  get firstOffset(): number {
    const { logStartOffset } = this.#context.state.log;
    return this.rules.settings.keys === "off" ? this.idSpan.fromOffset : logStartOffset;
  }

  /** The offsets in the deduplication window. */
  get idSpan(): IndexSpan {
    const { logStartOffset } = this.#context.state.log;
    return { fromOffset: Math.max(logStartOffset, this.#windowStartOffset), endOffset: Infinity };
  }

  /** The part of the window whose ids are bare. It ends before it begins once they have expired. */
  get bareIdSpan(): IndexSpan {
    return { fromOffset: this.idSpan.fromOffset, endOffset: this.#keyedIdsOffset };
  }

  get isFull(): boolean {
    return this.store.rowCount >= 4 * this.#limits.tableRows;
  }

  get isClosing(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Indexes new records. Call it whenever the high watermark or the role may have changed. */
  wake(): void {
    const { follower, store } = this;
    follower.observe();
    if (follower.hasBacklog && !this.isFull) {
      this.#start("read", async () => {
        await follower.readMore();
        await new Promise<void>((resolve) => this.#options.timers.endOfTurn(resolve));
      });
    }
    const isLarge =
      store.rowCount >= this.#limits.tableRows ||
      follower.indexedBytes - this.#flushedBytes >= this.#limits.tableLogBytes;
    if (isLarge) this.#startFlush();
  }

  /** Called once a second. */
  maintain(): void {
    const { state, clock } = this.#context;
    const { settings } = this.rules;
    const mark = { endOffset: state.highWatermark, wallMs: clock.wallMs() };
    const nowMs = windowTimeMs(clock, [...this.#marks, mark], settings.idWindowMs);
    if (settings.idWindowMs > 0) {
      this.#marks = withMark(this.#marks, mark, nowMs, settings.idWindowMs);
    }
    const bySegments = firstInWindow(this.#context, settings.idWindowMs);
    const byMarks = windowStart(this.#marks, nowMs, settings.idWindowMs);
    this.#windowStartOffset = Math.max(this.#windowStartOffset, bySegments, byMarks);
    this.wake();
    // Compaction takes a segment only when its postings are durable. In a quiet log even the newest
    // segment is sealed.
    const { durableOffset, rowCount, runs } = this.store;
    const newest = state.log.segments().at(-1);
    const sealedOffset = newest?.isSealed === true ? newest.nextOffset : (newest?.baseOffset ?? 0);
    const isSealed = durableOffset < sealedOffset && sealedOffset <= this.follower.committedOffset;
    const canStayInMemory =
      rowCount < EARLY_FLUSH_ROWS_MIN || this.#options.isShortOfMemory?.() !== true;
    const savedMs = runs.at(-1)?.info.marks.at(-1)?.wallMs ?? newest?.createdMs ?? mark.wallMs;
    const hasOldMarks = settings.idWindowMs > 0 && mark.wallMs - savedMs >= MARKS_UNSAVED_MS_MAX;
    if (isSealed || hasOldMarks || !canStayInMemory) this.#startFlush();
    this.#startCleanUp();
    if (settings.keys !== "off") state.log.buildPieces?.();
    this.store.shrinkIfSparse();
    this.#options.revisionLists.dropIdle(clock.monotonicMs());
    for (const run of runs) void run.closeIfIdle();
  }

  /**
   * With "flush", the table is written first, so that the next start need not read the log again.
   */
  async close(what: "flush" | "drop"): Promise<void> {
    this.#closing.abort();
    this.#options.revisionLists.dropAllOf(this);
    await Promise.all(this.#tasks.values());
    const { broken } = this.store;
    if (what === "flush" && broken === undefined) await this.#attempt(() => this.#flush());
    await this.store.close();
    if (broken === undefined) return;
    logDamage(this.#context, broken.path, broken.damage);
    const { fileSystem } = this.#options;
    if (await fileSystem.exists(broken.path)) await fileSystem.remove(broken.path);
  }

  #startFlush(): void {
    if (this.follower.committedOffset <= this.store.durableOffset) return;
    this.#start("flush", async () => {
      await this.#flush();
      this.#startCleanUp();
    });
  }

  #startCleanUp(): void {
    this.#start("clean-up", async () => {
      for (let hasMore = true; hasMore && !this.#closing.signal.aborted;) {
        const content = runContentOf(this.rules.settings);
        hasMore = await this.store.removeOrMergeRuns(
          this.#firstKeptOffset,
          this.#obsolete,
          content,
          TINY_RUN_SHARE * this.#limits.tableRows,
        );
      }
    });
  }

  async #flush(): Promise<void> {
    const { log } = this.#context.state;
    const { indexedBytes, committedOffset } = this.follower;
    const hasIds = this.rules.settings.idWindowMs > 0;
    const wallMs = this.#context.clock.wallMs();
    await this.store.flush(committedOffset, (span) => ({
      origin: {
        ...span,
        seed: this.#seed,
        lastEpoch: log.epochOf(span.endOffset - 1),
        ...runContentOf(this.rules.settings),
        marks: hasIds ? marksOfRun(this.#marks, { endOffset: span.endOffset, wallMs }) : [],
        keyedIdsOffset: this.#keyedIdsOffset,
      },
      obsolete: { ...this.#obsolete, tombstonesRemovedBelow: 0 },
    }));
    this.#flushedBytes = indexedBytes;
  }

  /**
   * The offset from which the next start looks for runs. It cannot rely on the time marks, because
   * those are stored in the runs.
   */
  get #firstKeptOffset(): number {
    const { state } = this.#context;
    const { settings } = this.rules;
    if (settings.keys !== "off") return state.log.logStartOffset;
    const keptMs = settings.idWindowMs + CRASH_MARGIN_MS;
    return Math.min(this.firstOffset, firstInWindow(this.#context, keptMs));
  }

  get #obsolete(): Obsolete {
    const { logStartOffset, agreedCleanOffset, tombstonesRemovedBelow } = this.#context.state.log;
    return {
      logStartOffset,
      windowStartOffset: this.#windowStartOffset,
      cleanOffset: agreedCleanOffset ?? 0,
      tombstonesRemovedBelow: tombstonesRemovedBelow ?? 0,
    };
  }

  /** Starts a task unless it is running. After a failure it pauses, and is then started again. */
  #start(task: Task, work: () => Promise<void>): void {
    const { signal } = this.#closing;
    if (this.#tasks.has(task) || signal.aborted || this.store.broken !== undefined) return;
    const run = async (): Promise<void> => {
      if (!(await this.#attempt(work))) {
        await sleep(this.#options.timers, FAILED_PAUSE_MS, signal).catch(() => {});
      }
      this.#tasks.delete(task);
      if (!signal.aborted && task !== "clean-up") this.wake();
    };
    this.#tasks.set(task, run());
  }

  async #attempt(work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      const { state, logger } = this.#context;
      const fields = { partition: state.name, reason: CodedError.from(error).message };
      if (this.store.broken === undefined)
        logger.warn(fields, "the key index could not be updated");
      return false;
    }
  }
}

/**
 * Returns the earliest possible start of the deduplication window, from the segments' creation
 * times.
 */
function firstInWindow({ state, clock }: PartContext, windowMs: number): number {
  const { log } = state;
  const marks = log.segments().map((one) => ({ endOffset: one.baseOffset, wallMs: one.createdMs }));
  const nowMs = windowTimeMs(clock, marks, windowMs);
  return Math.max(log.logStartOffset, windowStart(marks, nowMs, windowMs));
}

/** Downtime does not count, so a machine that boots with its clock ahead forgets no id. */
function windowTimeMs(clock: Clock, marks: readonly TimeMark[], windowMs: number): number {
  const earliestMs = marks.reduce((min, { wallMs }) => Math.min(min, wallMs), Infinity);
  return slowestWallMs(clock, windowMs, "ignored", earliestMs);
}

function logDamage({ state, logger }: PartContext, path: string, { message }: IndexDamage): void {
  const fields = { partition: state.name, path, reason: message };
  logger.warn(fields, "a file of the key index is damaged, and is being rebuilt from the log");
}
