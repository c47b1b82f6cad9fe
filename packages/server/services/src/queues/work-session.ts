import { CodedError, type Timers } from "@stratalog/base";
import { AbortWatch } from "./abort-watch.ts";
import { checkJobsRequest, type JobsAnswer, type JobsRequest } from "./work-request.ts";
import type {
  JobDelivery,
  QueueLayout,
  WorkCalls,
  WorkerOnStream,
  WorkNews,
  WorkReceipt,
  WorkReport,
} from "./work-stream.ts";

type Ask = Pick<JobsRequest, "maxJobs" | "maxWaitMs" | "start">;

const ASKS_MAX = 16;
const REPORTS_MAX = 10_000;
const ASK_BYTES = 2 * 1024 * 1024;
/** Only a single lock may make a message larger. Clients accept 16 MiB. */
const MESSAGE_BYTES = 8 * 1024 * 1024;
const WATCH_MS = 60_000;
/** Without a reason each abort would make an exception with a stack. */
const RECALLED = "recalled";

/**
 * One worker's stream. Each ask is a long poll, and the answers of a step leave in one message.
 * The session owns no lock: at its end it gives back only the jobs that it could not send.
 * Each new layout comes with the jobs that are locked for the worker, because only the worker can
 * tell which of them an earlier stream or leader has failed to deliver.
 */
export class WorkSession {
  readonly #work: WorkCalls;
  readonly #timers: Timers;
  readonly #worker: WorkerOnStream;
  readonly #aborts: AbortWatch;
  /** Each ends the wait of an open ask. */
  readonly #asks = new Set<AbortController>();
  /** Present while the session watches for jobs, and after it has found some, until the next ask. */
  #watch: AbortController | undefined;
  #reportCount = 0;
  #receipts: WorkReceipt[] = [];
  readonly #deliveries: JobDelivery[] = [];
  #hasJobs = false;
  #wasHeld = false;
  readonly #stopFollowingHolds: () => void;
  readonly #stopFollowingStreams: () => void;
  #layout: QueueLayout | undefined;
  #isLayoutNew = false;
  readonly #stopFollowingLayout: () => void;
  readonly #stopFollowingTime: (() => void) | undefined;
  #isFlushDue = false;
  #state: "open" | "ending" | "closed" = "open";

  /** Throws a CodedError when the worker may not work on the queue. */
  constructor(work: WorkCalls, timers: Timers, worker: WorkerOnStream) {
    this.#work = work;
    this.#timers = timers;
    this.#worker = worker;
    this.#aborts = new AbortWatch(worker, () => this.#flushSoon());
    checkJobsRequest(this.#requestOf({ maxJobs: 1, maxWaitMs: 0 }, AbortSignal.abort(RECALLED)));
    this.#checkLayout();
    this.#stopFollowingLayout = work.onLayoutChange(() => {
      try {
        this.#checkLayout();
      } catch (error) {
        this.#stopFollowingLayout();
        this.#fail(error);
      }
    });
    this.#stopFollowingTime = this.#timers.onSkip?.(() => this.#renewAll());
    this.#stopFollowingHolds = work.onHold(worker.queue, () => {
      this.#wasHeld = true;
      this.#flushSoon();
    });
    // The open asks of a stream that was dropped silently would go on locking jobs.
    this.#stopFollowingStreams = work.onReplaced(worker, () => {
      this.#fail(new CodedError("ABORTED", "the worker has opened a newer stream"));
      this.close();
    });
    this.#watchIfIdle();
  }

  /** Throws INVALID_REQUEST beyond the bound of open asks. */
  ask(ask: Ask & { readonly id: number }): void {
    if (this.#state !== "open") return;
    if (this.#asks.size + this.#deliveries.length >= ASKS_MAX) throw tooMany("asks", ASKS_MAX);
    const wait = new AbortController();
    this.#asks.add(wait);
    this.#stopWatching();
    this.#work.take(this.#requestOf(ask, wait.signal), this.#worker.principal).then(
      (answer) => {
        this.#asks.delete(wait);
        this.#deliver(ask.id, answer);
      },
      (error: unknown) => this.#fail(error),
    );
  }

  /** Ends the wait of the open asks. */
  recall(): void {
    for (const wait of this.#asks) wait.abort(RECALLED);
  }

  /** Throws INVALID_REQUEST beyond the bound of unanswered reports. */
  report({ id, partition, settlements, renewTokens }: WorkReport): void {
    if (this.#state !== "open") return;
    if (this.#reportCount >= REPORTS_MAX) throw tooMany("reports", REPORTS_MAX);
    const { queue, principal } = this.#worker;
    const answer = (receipt: WorkReceipt): void => {
      this.#receipts.push(receipt);
      this.#flushSoon();
    };
    this.#reportCount++;
    this.#aborts.noteLocks(partition, renewTokens);
    Promise.all([
      settlements.length === 0 ? [] : this.#work.settle(queue, partition, settlements, principal),
      renewTokens.length === 0 ? [] : this.#work.renew(queue, partition, renewTokens, principal),
    ]).then(
      ([refused, endedTokens]) => answer({ id, refused, endedTokens }),
      (error: unknown) => answer({ id, error: CodedError.from(error) }),
    );
  }

  /** The worker lets its locks run out from now on. */
  stopRenewing(): void {
    this.#stopFollowingTime?.();
  }

  onWritable(): void {
    this.#flushSoon();
  }

  /** Answers what has been begun, then ends the stream. */
  end(): void {
    if (this.#state !== "open") return;
    this.#state = "ending";
    this.recall();
    this.#stopWatching();
    this.#flushSoon();
  }

  close(): void {
    this.#state = "closed";
    this.recall();
    this.#stopWatching();
    this.stopRenewing();
    this.#stopFollowingHolds();
    this.#stopFollowingStreams();
    this.#stopFollowingLayout();
    this.#aborts.close();
    for (const { locks } of this.#deliveries.splice(0)) this.#work.release(locks);
  }

  #requestOf(ask: Ask, signal: AbortSignal): JobsRequest {
    const { queue, worker, workerId, lockMs } = this.#worker;
    const { maxJobs, maxWaitMs, start } = ask;
    const [sources, maxBytes] = [[{ queue }], ASK_BYTES];
    return { sources, worker, workerId, lockMs, maxJobs, maxBytes, maxWaitMs, start, signal };
  }

  #deliver(id: number, { taken, failures }: JobsAnswer): void {
    // An empty answer would make the worker ask again at once, and hide the reason.
    if (taken.length === 0 && failures[0] !== undefined) this.#fail(failures[0].error);
    const count = this.#state === "closed" ? 0 : fittingCount(taken.map(({ bytes }) => bytes));
    this.#work.release(taken.slice(count));
    if (this.#state === "closed") return;
    this.#deliveries.push({ id, locks: taken.slice(0, count) });
    this.#watchIfIdle();
    this.#flushSoon();
  }

  #watchIfIdle(): void {
    if (this.#state !== "open" || this.#asks.size > 0 || this.#watch !== undefined) return;
    const { queue, principal } = this.#worker;
    const watch = new AbortController();
    this.#watch = watch;
    const request = { sources: [{ queue }], maxWaitMs: WATCH_MS, signal: watch.signal };
    this.#work.awaitWork(request, principal).then(
      (hasJobs) => {
        if (this.#watch !== watch) return;
        this.#hasJobs = hasJobs;
        if (hasJobs) this.#flushSoon();
        else this.#watch = undefined;
        this.#watchIfIdle();
      },
      (error: unknown) => this.#fail(error),
    );
  }

  #stopWatching(): void {
    this.#watch?.abort(RECALLED);
    this.#watch = undefined;
    this.#hasJobs = false;
  }

  /** Also notices a lost right or a deleted queue while the worker is busy. */
  #checkLayout(): void {
    const layout = this.#work.layoutOf(this.#worker.queue, this.#worker.principal);
    if (!isSameLayout(layout, this.#layout)) {
      this.#layout = layout;
      this.#isLayoutNew = true;
      this.#aborts.watch(layout.partitions, (at) => this.#work.abortsOf(this.#worker.queue, at));
      this.#flushSoon();
    }
  }

  /** A connected worker would have renewed its locks in the time that a test has skipped. */
  #renewAll(): void {
    const { queue, worker, principal } = this.#worker;
    const all = { offset: 0, count: Number.MAX_SAFE_INTEGER, holder: { worker } };
    for (let partition = 0; partition < (this.#layout?.partitionCount ?? 0); partition++) {
      this.#work.settle(queue, partition, [{ ...all, action: "renew" }], principal).catch(() => {
        // Another broker leads it.
      });
    }
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#timers.endOfStep(() => this.#flush());
  }

  #flush(): void {
    const { stream } = this.#worker;
    this.#isFlushDue = false;
    if (this.#state === "closed") return;
    while (this.#hasNews() && stream.isWritable) stream.send(this.#takeNews());
    // A worker that does not read must not lock more.
    if (this.#state === "open") stream.setReading(!this.#hasNews());
    else if (!this.#hasNews() && this.#asks.size + this.#reportCount === 0) stream.end();
  }

  #hasNews(): boolean {
    return (
      this.#receipts.length + this.#deliveries.length > 0 ||
      this.#hasJobs ||
      this.#wasHeld ||
      this.#isLayoutNew ||
      this.#aborts.hasNews
    );
  }

  #takeNews(): WorkNews {
    const receipts = this.#receipts;
    const layout = this.#isLayoutNew ? this.#layout : undefined;
    const sizes = this.#deliveries.map(({ locks }) => locks.reduce((n, { bytes }) => n + bytes, 0));
    const deliveries = this.#deliveries.splice(0, fittingCount(sizes));
    // A later delivery would make the worker forget these two.
    const hasJobs = this.#hasJobs && this.#deliveries.length === 0;
    const wasHeld = this.#wasHeld && this.#deliveries.length === 0;
    this.#receipts = [];
    this.#reportCount -= receipts.length;
    this.#isLayoutNew = false;
    if (hasJobs) this.#hasJobs = false;
    if (wasHeld) this.#wasHeld = false;
    return {
      layout,
      receipts,
      deliveries,
      aborted: this.#aborts.take(deliveries),
      ownJobs: layout?.partitions.flatMap((at) => this.#work.lockedFor(this.#worker, at)) ?? [],
      hasJobs,
      wasHeld,
    };
  }

  #fail(error: unknown): void {
    if (this.#state !== "closed") this.#worker.stream.fail(error);
  }
}

/** How many of these sizes go into one message; the first always does. */
function fittingCount(sizes: readonly number[]): number {
  let totalBytes = 0;
  const index = sizes.findIndex((bytes) => (totalBytes += bytes) > MESSAGE_BYTES);
  return index === -1 ? sizes.length : Math.max(1, index);
}

function isSameLayout(a: QueueLayout, b: QueueLayout | undefined): boolean {
  if (a.partitionCount !== b?.partitionCount) return false;
  if (a.forbidsPrefetch !== b.forbidsPrefetch) return false;
  return (
    a === b || (a.partitions.join() === b.partitions.join() && a.terms.join() === b.terms.join())
  );
}

function tooMany(what: string, max: number): CodedError {
  return new CodedError("INVALID_REQUEST", `a stream may have at most ${max} unanswered ${what}`);
}
