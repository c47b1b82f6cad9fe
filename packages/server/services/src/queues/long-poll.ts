import {
  type Clock,
  CodedError,
  isRepairableDamage,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { TAKE_JOBS_MAX } from "@stratalog/queues";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { QuotaPause } from "../access/quota-pause.ts";
import type { Quotas } from "../access/quotas.ts";
import type { QueueFinder } from "./queue-finder.ts";
import type { QueueRef } from "./queue-info.ts";
import type { Waiter, WorkLine } from "./work-line.ts";
import type {
  JobSource,
  JobsAnswer,
  JobsRequest,
  PartitionJobs,
  SourceFailure,
  WorkRequest,
} from "./work-request.ts";

/**
 * Partitions that share one poll's credit. Their locks commit together, so several cost no more
 * time than one; but each is a command, and may exceed `maxBytes` by a job.
 */
const PARTITIONS_PER_ANSWER_MAX = 4;
/** Jobs whose lock runs wait this long for those of a slower partition. */
const STRAGGLER_WAIT_MS = 250;

export interface LongPollOptions {
  readonly finder: QueueFinder;
  readonly access: Access;
  readonly quotas: Quotas;
  readonly clock: Clock;
  readonly timers: Timers;
  lineOf(queue: QueueRef): WorkLine;
  /** Gives back jobs that no worker will get. */
  release(taken: readonly PartitionJobs[]): void;
}

/** The end of a poll. */
export interface PollOutcome extends JobsAnswer {
  /** For a poll that only watches: a take would probably get something. */
  readonly hasWork: boolean;
}

/** One wait of a worker, in the lines of its queues. Without `wanted` it only watches. */
export class LongPoll {
  readonly #options: LongPollOptions;
  readonly #request: WorkRequest;
  readonly #wanted: JobsRequest | undefined;
  readonly #principal: Principal;
  readonly #startMs: number;
  readonly #outcome = Promise.withResolvers<PollOutcome>();
  readonly #places = new Map<Waiter, WorkLine>();
  readonly #taken: PartitionJobs[] = [];
  readonly #failures: SourceFailure[] = [];
  readonly #cleanUps: (() => void)[] = [];
  #pause: QuotaPause | undefined;
  #stragglerTimer: Timer | undefined;
  /** Takes whose locks have not committed yet. */
  #pendingCount = 0;
  /** While the poll goes through its partitions, a failure waits: the next one may have jobs. */
  #checkDepth = 0;
  #isOver = false;
  #isAnswered = false;
  #hasWork = false;

  constructor(
    options: LongPollOptions,
    request: WorkRequest,
    wanted: JobsRequest | undefined,
    principal: Principal,
  ) {
    this.#options = options;
    this.#request = request;
    this.#wanted = wanted;
    this.#principal = principal;
    this.#startMs = options.clock.monotonicMs();
  }

  /** Called once. */
  run(): Promise<PollOutcome> {
    const { access, quotas, timers } = this.#options;
    const { maxWaitMs, signal } = this.#request;
    const end = (): void => {
      this.#isOver = true;
      this.#answerIfDue();
    };
    if (signal.aborted) return Promise.resolve({ taken: [], failures: [], hasWork: false });
    const timer = maxWaitMs > 0 ? timers.after(maxWaitMs, end) : undefined;
    signal.addEventListener("abort", end, { once: true });
    this.#cleanUps.push(
      () => timer?.cancel(),
      () => signal.removeEventListener("abort", end),
      access.onChange(() => this.#checkAgain()),
    );
    this.#pause = quotas.pauseFor(this.#principal, "fetch", () => this.#enter());
    this.#enter();
    if (timer === undefined) end();
    return this.#outcome.promise;
  }

  /** Stands in the line of each source, unless the user is over its quota. */
  #enter(): void {
    this.#checkDepth++;
    for (const source of this.#request.sources) {
      if (this.#isAnswered || !this.#isAllowed(source) || this.#pause?.isOn === true) continue;
      const line = this.#options.lineOf(source.queue);
      for (const partition of source.partitions ?? []) {
        const error = line.probe(partition);
        if (error !== undefined) this.#fail(source, error, partition);
      }
      if (this.#pendingCount > 0) continue;
      const waiter = this.#waiterOf(source, line);
      this.#places.set(waiter, line);
      line.enter(waiter);
    }
    this.#checkDepth--;
    this.#answerIfDue();
  }

  #leave(): void {
    for (const [waiter, line] of this.#places) line.leave(waiter);
    this.#places.clear();
  }

  #waiterOf(source: JobSource, line: WorkLine): Waiter {
    const wanted = this.#wanted;
    const named = source.partitions && new Set(source.partitions);
    const wants = (partition: number): boolean => named?.has(partition) ?? true;
    return {
      wants,
      serve: wanted && (() => this.#serve(source, line, wants, wanted)),
      tell: () => {
        this.#hasWork = true;
        this.#answerIfDue();
      },
      fail: (error, partition) => {
        if (partition === undefined || wants(partition)) this.#fail(source, error, partition);
        this.#answerIfDue();
      },
    };
  }

  /** Divides the credit among the first ready partitions, and leaves the lines if one has jobs. */
  #serve(source: JobSource, line: WorkLine, wants: Waiter["wants"], wanted: JobsRequest): void {
    const { worker, workerId, lockMs, start } = wanted;
    const readyPartitions = [...line.ready].filter(wants);
    const creditJobs = Math.min(wanted.maxJobs, TAKE_JOBS_MAX);
    let leftJobs = creditJobs;
    this.#checkDepth++;
    for (const [index, partition] of readyPartitions.entries()) {
      const shares = Math.min(
        readyPartitions.length - index,
        PARTITIONS_PER_ANSWER_MAX - this.#pendingCount,
      );
      if (leftJobs === 0 || this.#isAnswered) break;
      const maxJobs = Math.ceil(leftJobs / shares);
      const maxBytes = Math.floor(wanted.maxBytes * (maxJobs / creditJobs));
      const waitedMs = Math.floor(this.#options.clock.monotonicMs() - this.#startMs);
      const taking = line.take(partition, { worker, workerId, maxJobs, maxBytes, lockMs, start });
      if (taking === undefined) continue;
      leftJobs -= maxJobs;
      this.#pendingCount++;
      void taking
        .then(
          (jobs) => jobs && this.#keep({ ...jobs, queue: source.queue, partition, waitedMs }),
          (error: unknown) => this.#fail(source, CodedError.from(error), partition),
        )
        .then(() => this.#afterTake());
    }
    this.#checkDepth--;
    if (this.#pendingCount > 0) this.#leave();
    else this.#answerIfDue();
  }

  #keep(taken: PartitionJobs): void {
    if (this.#isAnswered) this.#options.release([taken]);
    else this.#taken.push(taken);
  }

  #afterTake(): void {
    this.#pendingCount--;
    this.#answerIfDue();
    if (this.#isAnswered) return;
    if (this.#pendingCount === 0) this.#enter();
    else if (this.#taken.length > 0) {
      this.#stragglerTimer ??= this.#options.timers.after(STRAGGLER_WAIT_MS, () => this.#answer());
    }
  }

  #isAllowed(source: JobSource): boolean {
    try {
      this.#options.finder.check(source.queue, "takeJobs", this.#principal);
      return true;
    } catch (error) {
      this.#fail(source, CodedError.from(error));
      return false;
    }
  }

  #checkAgain(): void {
    for (const source of this.#request.sources) this.#isAllowed(source);
    this.#answerIfDue();
  }

  /** Notes the failure of a partition, or without one of the whole source. */
  #fail({ queue, partitions }: JobSource, error: CodedError, partition?: number): void {
    if (this.#isAnswered) return;
    if (partitions !== undefined) {
      for (const each of partition === undefined ? partitions : [partition]) {
        const isKnown = this.#failures.some((one) => one.queue === queue && one.partition === each);
        if (!isKnown) this.#failures.push({ queue, partition: each, error });
      }
    } else if (partition === undefined || error.code === "QUEUE_NOT_FOUND") {
      this.#close();
      this.#options.release(this.#taken);
      this.#outcome.reject(error);
    } else if ((!error.retriable && !error.outcomeUnknown) || isRepairableDamage(error)) {
      // Damage may last, and only its error tells the worker which offsets it waits for.
      this.#failures.push({ queue, partition, error });
    }
  }

  #answerIfDue(): void {
    if (this.#isAnswered || this.#checkDepth > 0 || this.#pendingCount > 0) return;
    const hasNews = this.#hasWork || this.#taken.length + this.#failures.length > 0;
    if (hasNews || this.#isOver) this.#answer();
  }

  #answer(): void {
    this.#close();
    // A right may have gone while the locks committed.
    const isKept = (jobs: PartitionJobs): boolean =>
      !this.#failures.some(
        ({ queue, partition }) => queue === jobs.queue && partition === jobs.partition,
      );
    this.#options.release(this.#taken.filter((jobs) => !isKept(jobs)));
    const taken = this.#taken.filter(isKept);
    this.#outcome.resolve({ taken, failures: this.#failures, hasWork: this.#hasWork });
  }

  #close(): void {
    this.#isAnswered = true;
    this.#leave();
    this.#pause?.cancel();
    this.#stragglerTimer?.cancel();
    for (const cleanUp of this.#cleanUps) cleanUp();
  }
}
