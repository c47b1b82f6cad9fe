import { CodedError } from "@stratalog/base";
import { cancelJobs } from "../core/cancellation.ts";
import { isUnreadableJob } from "../core/failures.ts";
import { select, unscannedCount, viewsOf } from "../core/inspection.ts";
import type {
  CancelOptions,
  CancelOutcome,
  JobSelector,
  JobView,
  QueueStatus,
} from "../core/job.ts";
import { ascending, countOf, type JobRun } from "../core/job-run.ts";
import { checkStorableLimits, checkStorable } from "../core/request-check.ts";
import type {
  JobSelection,
  LookedUpJob,
  PeekedJobs,
  PeekRequest,
} from "../ports/partition-queues.ts";
import { lookUpJob } from "./job-lookup.ts";
import type { LeaderTools, LeaderQueue } from "./leader-queue.ts";

/** An operation waits at most this long for the scan to catch up, and then uses what is known. */
const SCAN_WAIT_MS_MAX = 2_000;

/** The administrative operations on one queue. Long ones run in steps that each commit. */
export class Operations {
  readonly #leader: LeaderTools;
  readonly #queue: LeaderQueue;

  constructor(leader: LeaderTools, queue: LeaderQueue) {
    this.#leader = leader;
    this.#queue = queue;
  }

  async describe(): Promise<QueueStatus> {
    await this.#catchUp();
    const { status, busyKeys } = this.#queue;
    const busiestKeys = busyKeys && (await busyKeys.list());
    // The counts include what was decided meanwhile, which a change of leader could still undo.
    if (!this.#leader.commands.isEmpty) await this.#commit();
    if (busiestKeys === undefined) return status;
    this.#checkOpen();
    return { ...status, busiestKeys };
  }

  async peek(request: PeekRequest): Promise<PeekedJobs> {
    checkSelection(request);
    await this.#catchUp();
    const { draft, jobInfo } = this.#queue;
    const maxJobs = Math.min(request.maxJobs, draft.limits.stepJobsMax);
    const filter = { ...request, endOffset: this.#endOffsetOf(request) };
    const jobs: JobView[] = [];
    let nextOffset: number | undefined = request.fromOffset ?? 0;
    for (;;) {
      const step = select(draft, { ...filter, fromOffset: nextOffset }, maxJobs - jobs.length);
      for (const run of step.runs) jobs.push(...viewsOf(draft.state, run, jobInfo));
      nextOffset = step.nextOffset;
      if (nextOffset === undefined || jobs.length >= maxJobs) break;
      await this.#commit();
    }
    if (request.maxBytes === undefined) return { jobs, batches: [], nextOffset };
    const readable = jobs.filter(
      ({ failure, failedCount }) => !isUnreadableJob(failure, failedCount),
    );
    const ranges = ascending(readable.map(({ offset }) => ({ offset, count: 1 })));
    const { batches, stopOffset } = await this.#leader.records.read(ranges, request.maxBytes);
    if (stopOffset === undefined) return { jobs, batches, nextOffset };
    return {
      jobs: jobs.filter(({ offset }) => offset < stopOffset),
      batches,
      nextOffset: stopOffset,
    };
  }

  /** Revives dead jobs, except superseded ones and those whose record cannot be read. */
  revive(selection: JobSelection): Promise<number> {
    const { draft } = this.#queue;
    return this.#change({ ...selection, states: ["dead"] }, (selected) => {
      const runs = selected.filter((run) => {
        if (run.isSuperseded === true) return false;
        return !isUnreadableJob(draft.state.failures.of(run, run.offset), run.failedCount);
      });
      if (runs.length > 0 && selection.isDryRun !== true) {
        const timeMs = this.#leader.context.clock.wallMs();
        draft.decide({ type: "revive", ranges: ascending(runs), timeMs });
      }
      return countOf(runs);
    });
  }

  async purge(selection: JobSelection): Promise<number> {
    const { draft } = this.#queue;
    const states = selection.states.filter((state) => state !== "locked");
    const count = await this.#change({ ...selection, states }, (runs) => {
      if (selection.isDryRun !== true) draft.decide({ type: "done", ranges: ascending(runs) });
      return countOf(runs);
    });
    const { isDryRun, code, sinceMs, untilMs, fromOffset = 0, endOffset = Infinity } = selection;
    const isPlain = code === undefined && sinceMs === undefined && untilMs === undefined;
    if (isDryRun !== true || !isPlain || !states.includes("waiting")) return count;
    // A real purge frees entries as it goes, and so also reaches the records that a limit keeps
    // unscanned.
    const { backlog } = this.#queue;
    const selected = { ...backlog, endOffset: Math.min(endOffset, backlog.endOffset) };
    const total = count + unscannedCount(draft.state, fromOffset, selected);
    return Math.min(total, selection.maxJobs ?? Infinity);
  }

  async get(job: JobSelector, hasRecord: boolean): Promise<LookedUpJob> {
    await this.#catchUp();
    const found = await this.#withOffsets(job, async ([offset]) => {
      if (offset === undefined) return { type: "none" } as const;
      return await lookUpJob(this.#leader, this.#queue, { offset, hasRecord });
    });
    if (found === undefined) {
      this.#checkOpen();
      // Catching up again lets the queue take a step, which drops the jobs of deleted records.
      return await this.get(job, hasRecord);
    }
    if (!this.#leader.commands.isEmpty) await this.#commit();
    return found;
  }

  async cancel(job: JobSelector, options: CancelOptions): Promise<CancelOutcome> {
    const { log, name } = this.#leader.context.state;
    if (typeof job !== "number") await this.#catchUp();
    return await this.#withOffsets(job, async (offsets) => {
      const partition = { name, logEndOffset: log.nextOffset };
      const outcome = cancelJobs(this.#queue.draft, offsets, partition, options);
      await this.#leader.commands.confirmed();
      return outcome;
    });
  }

  /** Calls `use` with the offsets that a selector names at that moment, a key's owner first. */
  async #withOffsets<T>(job: JobSelector, use: (offsets: readonly number[]) => Promise<T>) {
    if (typeof job === "number") {
      checkStorable({ offset: job });
      return await use([job]);
    }
    const { keys } = this.#queue;
    if (keys !== undefined) return await keys.find(job, use);
    throw new CodedError("INVALID_REQUEST", "only a queue with unique keys finds jobs by key");
  }

  /**
   * Passes the selected jobs to `change` in steps, and sums its results. Newer jobs are left out.
   */
  async #change(selection: JobSelection, change: (runs: readonly JobRun[]) => number) {
    const { draft, scanner } = this.#queue;
    checkSelection(selection);
    await this.#catchUp();
    const endOffset = this.#endOffsetOf(selection);
    const { maxJobs = Infinity } = selection;
    let count = 0;
    let fromOffset = selection.fromOffset ?? 0;
    while (count < maxJobs) {
      const stepJobs = Math.min(maxJobs - count, draft.limits.stepJobsMax);
      const step = select(draft, { ...selection, fromOffset, endOffset }, stepJobs);
      if (step.runs.length > 0) count += change(step.runs);
      fromOffset = step.nextOffset ?? Math.max(fromOffset, draft.state.scannedTo);
      await this.#commit();
      if (step.nextOffset !== undefined) continue;
      if (fromOffset >= endOffset) break;
      if (!scanner.hasReached(endOffset)) await scanner.nextRound();
      this.#checkOpen();
      if (draft.state.scannedTo <= fromOffset) break;
    }
    return count;
  }

  /** The draft may have jobs whose records are not committed yet. No selection includes them. */
  #endOffsetOf({ endOffset = Infinity }: JobSelection): number {
    return Math.min(endOffset, this.#leader.context.state.stableOffset);
  }

  /**
   * Waits, for a limited time, until the queue has scanned the records committed before the call.
   */
  async #catchUp(): Promise<void> {
    const { state, clock } = this.#leader.context;
    const { scanner, unscannedAborts, dispatcher } = this.#queue;
    await this.#commit();
    const endOffset = state.stableOffset;
    const untilMs = clock.monotonicMs() + SCAN_WAIT_MS_MAX;
    const isIndexing = () => !this.#queue.isClosed && dispatcher.fairPicker?.isIndexed === false;
    while ((!scanner.hasReached(endOffset) || isIndexing()) && clock.monotonicMs() < untilMs) {
      await scanner.nextRound();
    }
    while (clock.monotonicMs() < untilMs && (await unscannedAborts.search()) === true);
    this.#checkOpen();
  }

  async #commit(): Promise<void> {
    await this.#leader.commands.confirmed();
    this.#checkOpen();
  }

  #checkOpen(): void {
    if (!this.#queue.isClosed) return;
    const { name } = this.#leader.context.state;
    const message = `the queue of ${name} got another leader, or was reset or deleted, during the call`;
    throw new CodedError("OUTCOME_UNKNOWN", message);
  }
}

function checkSelection({ fromOffset, endOffset, maxJobs }: JobSelection): void {
  checkStorable({ fromOffset });
  checkStorableLimits({ endOffset, maxJobs });
}
