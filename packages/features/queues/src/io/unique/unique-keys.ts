import { CodedError, withTimeout } from "@stratalog/base";
import type { ScanResult } from "../../core/batch-scan.ts";
import { reachedScanLimit } from "../../core/intake.ts";
import type { TakenRange } from "../../core/job.ts";
import { endOf } from "../../core/job-run.ts";
import type { QueueDraft } from "../../core/queue-draft.ts";
import { hasKey, isSameKey, uniqueHashOf } from "../../core/unique/job-key.ts";
import { KeyedJobs } from "../../core/unique/keyed-jobs.ts";
import type { CommandStream } from "../command-stream.ts";
import { JobKeyReader, type JobKeySource } from "./job-key-reader.ts";
import { UnscannedReplacements } from "./unscanned-replacements.ts";

/** How long a search for replacements may hold up a worker that could ask another partition. */
const DELIVERY_WAIT = { timeoutMs: 2_000, what: "a search for replacements" };
const FIND_MS_MAX = 10_000;
const FAILED_PAUSE_MS = 1_000;

interface Leader extends JobKeySource {
  readonly commands: CommandStream;
  wake(): void;
}

/** What the leader does for a queue in which a new job replaces the one with the same key. */
export class UniqueKeys {
  readonly #leader: Leader;
  readonly #draft: QueueDraft;
  readonly #jobs: KeyedJobs;
  readonly #reader: JobKeyReader;
  readonly #unscanned: UnscannedReplacements;
  #stallCount = 0;
  #isClosed = false;

  constructor(leader: Leader, draft: QueueDraft) {
    this.#leader = leader;
    this.#draft = draft;
    this.#jobs = new KeyedJobs(draft);
    this.#reader = new JobKeyReader(leader, this.#jobs);
    this.#unscanned = new UnscannedReplacements(leader.context.state, this.#jobs, this.#reader);
  }

  /** Whether a search for replacements is slow or has failed, so that no job could be delivered. */
  get isStalled(): boolean {
    return this.#stallCount > 0;
  }

  /** Whether every acknowledged record that could replace a job has been scanned. */
  get isUpToDate(): boolean {
    return this.#jobs.keepsFirst || this.#jobs.indexedTo >= this.#acknowledgedTo;
  }

  /** A producer gets its response when its batch commits, which may be before it is applied. */
  get #acknowledgedTo(): number {
    const { acknowledgedBaseOffset, highWatermark } = this.#leader.context.state;
    return Math.max(acknowledgedBaseOffset + 1, highWatermark);
  }

  /** At a limit, replaced jobs must leave first to make room for their replacements. */
  step(): void {
    if (this.#jobs.keepsFirst) return;
    if (this.isStalled || reachedScanLimit(this.#draft) === undefined) return;
    if (this.#unscanned.needsSearch) void this.#search(0).then(() => this.#leader.wake());
  }

  /**
   * Adds scanned jobs and replaces older ones in one command. Returns false if records were deleted
   * while it read older keys, so that the scan must be repeated.
   */
  admit(result: ScanResult): boolean | Promise<boolean> {
    const { commands, context } = this.#leader;
    const { scannedTo } = this.#draft.state;
    return this.#reader.withOlderKeys(result.found.filter(hasKey), (read) => {
      if (this.#draft.state.scannedTo !== scannedTo) return false;
      commands.together(() => this.#jobs.admit(result, read, context.clock.wallMs()));
      return true;
    });
  }

  /**
   * Splits jobs that were just locked into those that no acknowledged record replaces, and those
   * that must be withheld from the worker. If that takes too long or fails, all are withheld.
   */
  async screen(locked: readonly TakenRange[]) {
    const { context, commands } = this.#leader;
    if (this.#acknowledgedTo > context.state.highWatermark) await commands.confirmed();
    const isSearched = await this.#search(Math.max(...locked.map(endOf)));
    const current: TakenRange[] = [];
    const withheld: TakenRange[] = [];
    for (const range of locked) {
      for (const run of this.#draft.state.jobs.runs(["locked"], range.offset, endOf(range))) {
        const share = isSearched && run.isSuperseded !== true ? current : withheld;
        share.push({ ...range, offset: run.offset, count: run.count });
      }
    }
    return { current, withheld };
  }

  /**
   * Finds the job that owns a key and then the others that run or may yet run, among all
   * records below the high watermark. Some may be unscanned. `use` gets their offsets before
   * anything else can change the draft.
   */
  async find<T>(key: Uint8Array, use: (offsets: readonly number[]) => T): Promise<T> {
    const { state, clock } = this.#leader.context;
    const wanted = { key, keyHash: uniqueHashOf(key), offset: Infinity };
    const untilMs = clock.monotonicMs() + FIND_MS_MAX;
    for (;;) {
      const endOffset = state.highWatermark;
      const unscanned = await this.#unscannedOffsets(key, endOffset, untilMs);
      const found = await this.#reader.withOlderKeys([wanted], (read) => {
        const newest = unscanned.at(-1);
        if (newest !== undefined) this.#jobs.replaceAhead([{ ...wanted, offset: newest }], read);
        const offsets = this.#jobs.jobsOf(wanted, unscanned, read);
        // A record that arrived meanwhile may have replaced the job without being a job itself yet.
        const isUnsure = this.#jobs.replacingEnd > Math.max(endOffset, this.#jobs.indexedTo);
        return offsets.length === 0 && isUnsure ? undefined : { result: use(offsets) };
      });
      if (found !== undefined) return found.result;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#reader.close();
  }

  async #unscannedOffsets(key: Uint8Array, endOffset: number, untilMs: number) {
    const { state, clock } = this.#leader.context;
    const offsets: number[] = [];
    for await (const { keys } of this.#reader.unscanned(0, endOffset)) {
      for (const record of keys) if (isSameKey(key, record.key)) offsets.push(record.offset);
      if (!this.#jobs.keepsFirst) offsets.splice(0, offsets.length - 1);
      if (clock.monotonicMs() <= untilMs) continue;
      const message = `the unscanned records of ${state.name} were not searched within ${FIND_MS_MAX} ms`;
      throw new CodedError("REQUEST_TIMED_OUT", `${message}; retry, or use the job's address`);
    }
    return offsets;
  }

  /** Resolves to whether the search has succeeded in time. Otherwise the queue is stalled. */
  async #search(jobsEnd: number): Promise<boolean> {
    const search = this.#unscanned.search(jobsEnd);
    try {
      await withTimeout(this.#leader.timers, search, DELIVERY_WAIT);
      return true;
    } catch {
      this.#stallDuring(search);
      return false;
    }
  }

  #stallDuring(search: Promise<void>): void {
    const { state, logger, deadlines } = this.#leader.context;
    const resume = (): void => {
      this.#stallCount--;
      this.#leader.wake();
    };
    this.#stallCount++;
    search.then(resume, (error: unknown) => {
      if (this.#isClosed) return;
      const { name: queue } = this.#draft.definition;
      const fields = { partition: state.name, queue, reason: CodedError.from(error).message };
      logger.warn(fields, "a unique queue hands out no jobs until it can read their keys");
      deadlines.add(FAILED_PAUSE_MS, resume);
    });
  }
}
