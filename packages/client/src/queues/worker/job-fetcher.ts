import { CodedError, type Logger, type Timer } from "@stratalog/base";
import type { LockedJobs, OwnJobs, QueueDescription } from "@stratalog/protocol";
import type { ConsumerSerdes } from "../../core/consumed-record.ts";
import { HeldLock } from "../core/held-lock.ts";
import { PrefetchQueue } from "../core/prefetch-queue.ts";
import { type Outcome, JOB_RELEASED } from "../core/settlement.ts";
import type { Serde } from "../../core/serdes/serde.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { FailureLog } from "../../handlers/failure-log.ts";
import { CatchUp } from "./catch-up.ts";
import { HeldJob, holdJobs, jobWording, type Settler } from "./held-job.ts";
import { JobAsks } from "./job-asks.ts";
import type { JobExecutor } from "./job-executor.ts";
import { LeaderLinks } from "./leader-links.ts";
import { LockWatch, TICK_MS } from "./lock-watch.ts";
import { ProgressReports } from "./progress-reports.ts";
import { emptyJob, readJobs } from "./read-jobs.ts";
import { QueueHolds } from "./queue-holds.ts";
import { ReportBox, type Reported } from "./report-box.ts";
import { doneWith } from "../result-value.ts";
import { releasesOfUnreceived } from "./unreceived-jobs.ts";
import type { OpenAsk } from "./work-link.ts";

/** Which jobs a fetcher locks, and in whose name. */
export interface JobFetcherOptions {
  readonly cluster: Cluster;
  readonly queue: QueueDescription;
  readonly jobOrigin: string;
  readonly serdes: ConsumerSerdes<unknown, unknown>;
  readonly resultSerde: Serde<unknown>;
  readonly worker: string;
  readonly lockMs: number | undefined;
}

/** A job that has not begun after this time goes back, because another worker may be idle. */
const PREFETCH_MS_MAX = 200;
/** Ticks between two searches for callers who have waited too long. */
const GIVE_UP_TICKS = 10;

/** Locks jobs for a worker, keeps their locks, and brings their outcomes to the brokers. */
export class JobFetcher implements Settler {
  readonly locks: LockWatch;
  readonly links: LeaderLinks;
  readonly failures: FailureLog<HeldJob>;
  readonly logger: Logger;
  readonly #options: JobFetcherOptions;
  readonly #executor: JobExecutor;
  readonly #asks: JobAsks;
  readonly #reports: ReportBox<HeldLock<HeldJob>>;
  readonly #progress: ProgressReports;
  readonly #prefetched = new PrefetchQueue<HeldJob>();
  readonly #catchUp = new CatchUp();
  readonly #holds = new QueueHolds();
  readonly #accepted = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<CodedError | undefined>();
  readonly #stopWatching: () => void;
  /** "stopped": it locks no more jobs. "closing": it ends when nothing is on its way. */
  #state: "running" | "stopped" | "closing" | "ended" = "running";
  #isPaused = false;
  #quiet: PromiseWithResolvers<void> | undefined;
  #isFlushDue = false;
  #tickCount = 0;
  #timer: Timer;

  constructor(options: JobFetcherOptions, executor: JobExecutor) {
    const { cluster, queue, worker, lockMs } = options;
    this.#options = options;
    this.#executor = executor;
    this.logger = cluster.environment.logger;
    this.locks = new LockWatch(queue.name, this.logger, this.#now());
    this.failures = new FailureLog(jobWording(queue.name), cluster.environment);
    this.#progress = new ProgressReports(queue.name, this.logger);
    const tooLate = "the broker has ended it";
    this.#reports = new ReportBox({
      onLockEnded: (lock) => this.locks.lose(lock, this.#now(), tooLate),
      onRefused: (jobs) => this.#onRefused([...jobs], tooLate),
      dropHolds: (jobs, error) => this.#holds.refuse(jobs, error),
      onFailed: (link, partition, error) => this.links.noteRefusal(link, partition, error),
      onFailure: (error) => this.#end(error),
    });
    const open = { queue: queue.name, topic: queue.topic, queueId: queue.queueId, worker, lockMs };
    const { random } = cluster.environment;
    const workerId = 1 + random.below(2 ** 16) * 2 ** 32 + random.uint32();
    this.links = new LeaderLinks(cluster, { ...open, workerId }, lockMs ?? queue.lockMs, {
      onLayout: () => {
        this.#accepted.resolve();
        this.#progress.repeat(this.locks.jobs());
      },
      onAborted: (jobs) => {
        for (const job of this.locks.cancel(jobs)) executor.onCancelled?.(job);
      },
      onHeld: () => this.#releaseUnstarted(),
      onReceipt: (_link, receipt) => this.#reports.onReceipt(receipt, this.#now()),
      onJobs: (jobs, ask) => this.#onJobs(jobs, ask),
      onOwnJobs: (jobs) => this.#releaseUnreceived(jobs),
      onChange: () => this.#onChange(),
      onEnd: (ended) => this.#reports.takeBack((link) => link === ended),
      onNewLeader: (partition) => this.#onNewLeader(partition),
      onFailure: (error) => this.#end(error),
    });
    this.#asks = new JobAsks(this.links, executor);
    this.#timer = cluster.environment.timers.after(TICK_MS, () => this.#tick());
    this.#stopWatching = cluster.scope.onClose(() => this.#end(cluster.scope.closedError()));
    this.links.connect();
  }

  /** Resolves when a broker has accepted the worker, or at the end. */
  get accepted(): Promise<void> {
    return this.#accepted.promise;
  }

  /** Resolves at the end, with the error unless `close` was the reason. */
  get ended(): Promise<CodedError | undefined> {
    return this.#ended.promise;
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  get hasEnded(): boolean {
    return this.#state === "ended";
  }

  /** The next job to begin. */
  next(nowMs: number): HeldJob | undefined {
    this.#renewIfBehind(nowMs);
    if (this.#catchUp.sinceMs !== undefined) return undefined;
    for (let job = this.#prefetched.take(); job !== undefined; job = this.#prefetched.take()) {
      if (job.isSettled || !this.locks.check(job.lock, nowMs)) continue;
      job.isStarted = true;
      return job;
    }
    return undefined;
  }

  /** Tells a suspect's leader that it is about to run. Gives it back unless that is confirmed. */
  async announce(job: HeldJob): Promise<boolean> {
    const { lock, token, offset } = job;
    const [answer, outcome] = [Promise.withResolvers<void>(), { action: "begin" } as const];
    const settledMs = this.#now();
    this.#reports.add({ lock, token, offset, outcome, answer, settledMs, isRepeated: false });
    this.flushSoon();
    await answer.promise.catch(() => job.settle(JOB_RELEASED));
    return !job.isSettled && this.locks.check(lock, this.#now());
  }

  send(job: HeldJob): void {
    if (this.#state === "ended") return;
    if (job.answer !== undefined) job.settledMs = this.#now();
    this.#reports.add(job);
    if (!job.isCancelled) this.#executor.errors?.noteSettled(job);
    this.flushSoon();
  }

  doneWith(job: HeldJob, returned: unknown): Outcome {
    const outcome = doneWith(returned, this.#options.resultSerde);
    const problem = outcome.result?.problem;
    if (problem !== undefined) this.failures.note(job, "is done, but lost its result", problem);
    return outcome;
  }

  releaseAndHold(job: HeldJob, outcome: Outcome): Promise<void> {
    const answer = this.#holds.release(job, outcome);
    if (this.#holds.isPending) this.#releaseUnstarted();
    return answer;
  }

  sendProgress(job: HeldJob, progress: unknown): Promise<void> {
    this.#progress.set(job, progress);
    this.flushSoon();
    return this.#catchUp.nextTurn();
  }

  /** Sends outcomes and asks at the end of this turn, so that each broker gets one message. */
  flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#options.cluster.environment.timers.endOfTurn(() => this.#flush());
  }

  /** Locks no more jobs, and gives back those that have not begun. */
  stop(): void {
    if (this.#state !== "running") return;
    this.#state = "stopped";
    this.#releaseUnstarted();
    this.flushSoon();
  }

  /** Like `stop`, but for a while. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (isPaused) this.#releaseUnstarted();
    this.flushSoon();
  }

  /** Resolves when the brokers have answered all outcomes and asks, or at the end. */
  async quiet(): Promise<void> {
    this.flushSoon();
    if (!this.hasEnded) await (this.#quiet ??= Promise.withResolvers<void>()).promise;
  }

  /** Lets the locks run out. */
  stopRenewing(): void {
    this.locks.stopRenewing();
    for (const link of this.links.all) link.stopRenewing();
  }

  /** Waits up to `timeoutMs` for the brokers to answer. Started jobs must have been settled. */
  async close(timeoutMs: number): Promise<void> {
    const { cluster, queue } = this.#options;
    this.stop();
    if (this.#state === "stopped") this.#state = "closing";
    this.flushSoon();
    await cluster.scope.waitFor(this.ended, timeoutMs);
    const count = this.#reports.outcomeCount - this.#progress.unansweredCount;
    if (this.#state !== "ended" && count > 0) {
      const text = `no broker has confirmed the outcome of ${count} jobs: they may run again`;
      cluster.environment.logger.warn({ queue: queue.name, count }, text);
    }
    this.#end(undefined);
  }

  get #acceptsJobs(): boolean {
    return this.#state === "running" && !this.#isPaused && !this.#holds.isPending;
  }

  #releaseUnstarted(): void {
    for (const job of this.locks.jobs()) if (!job.isStarted) job.settle(JOB_RELEASED);
    this.#prefetched.takeOlder(Number.POSITIVE_INFINITY);
  }

  #releaseUnreceived(locked: readonly OwnJobs[]): void {
    for (const link of this.links.all) link.disown(locked);
    const known = [...this.locks.jobs(), ...this.#reports.unanswered()];
    for (const release of releasesOfUnreceived(locked, known)) this.#reports.add(release);
  }

  #onJobs(locked: LockedJobs, { askedMs, start }: OpenAsk): void {
    const arrival = { settler: this, nowMs: this.#now() };
    // A test cluster's clock may have jumped while the ask waited.
    const lockedMs = Math.min(askedMs + locked.waitedMs, arrival.nowMs);
    const lock = new HeldLock<HeldJob>(locked, lockedMs);
    this.#executor.noteTake?.(arrival.nowMs - lockedMs);
    lock.keepsResults = locked.keepsResults;
    const jobs = holdJobs(lock, locked.ranges, arrival);
    const isOld = this.locks.add(lock, arrival.nowMs);
    if (!this.#acceptsJobs) {
      for (const job of jobs) job.settle(JOB_RELEASED);
      return;
    }
    if (start === "JOB_START_AHEAD") this.#asks.screenPrefetched(jobs, arrival.nowMs);
    if (isOld) this.#renewFirst([lock], arrival.nowMs);
    this.#read(jobs, locked);
  }

  #read(jobs: readonly HeldJob[], { partition, batches }: LockedJobs): void {
    const { queue, serdes, jobOrigin } = this.#options;
    const { suspects } = this.#executor;
    const origin = { topic: queue.topic, partition, serdes, jobOrigin };
    const message = readJobs(jobs, batches, origin);
    const unreadable: Outcome = { action: "retry", failure: { code: "UNREADABLE", message } };
    this.#asks.jobBytes = batches.reduce((sum, batch) => sum + batch.length, 1) / jobs.length;
    for (const job of jobs) {
      if (job.isSettled) continue;
      if (job.record === undefined) {
        job.record = emptyJob(job, origin);
        job.settle({ ...unreadable, error: new CodedError("CORRUPT_BATCH", message) });
        this.failures.note(job, "could not be read", message);
      } else if (job.isSuspect && suspects !== undefined) suspects.add(job);
      else this.#prefetched.add(job);
    }
    // Jobs that must stand back for a suspect go back at once, or its crash would count for them.
    if (suspects?.holdsOthers !== true) return;
    for (const job of this.#prefetched.takeOlder(Number.POSITIVE_INFINITY))
      job.settle(JOB_RELEASED);
  }

  #renewIfBehind(nowMs: number): void {
    if (this.locks.isBehind(nowMs)) this.#renewFirst(this.locks.catchUp(nowMs), nowMs);
  }

  #renewFirst(locks: readonly HeldLock<HeldJob>[], nowMs: number): void {
    for (const lock of locks) this.#reports.renew(lock);
    if (this.#reports.isIdle || this.hasEnded) return;
    this.#catchUp.begin(nowMs);
    this.flushSoon();
  }

  #onChange(): void {
    if (this.#reports.isIdle) this.#catchUp.end();
    this.flushSoon();
    if (this.#prefetched.size > 0) this.#executor.onJobs();
  }

  #onNewLeader(partition: number): void {
    const leader = this.links.linkOf(partition);
    this.#reports.takeBack((link, reported) => reported === partition && link !== leader);
    this.flushSoon();
  }

  #onRefused(jobs: readonly Reported[], why: string): CodedError {
    for (const job of jobs.filter((each) => each instanceof HeldJob)) {
      if (job.isCancelled) continue;
      this.#executor.errors?.noteRefused(job, () => this.#explainRefusal(job, why));
    }
    return this.#explainRefusal(jobs[0] as Reported, why);
  }

  #explainRefusal(job: Reported, why: string): CodedError {
    if (job.abortReason?.code === "LOCK_LOST") return job.abortReason;
    return this.locks.explain(job, this.#now(), why);
  }

  #flush(): void {
    const nowMs = this.#now();
    if (this.#catchUp.isAwaited) this.#renewIfBehind(nowMs);
    this.#catchUp.endTurn();
    this.#isFlushDue = false;
    if (this.#state === "ended") return;
    const links = this.links;
    for (const report of this.#progress.take(nowMs)) this.#reports.add(report);
    this.#reports.send((partition) => links.linkOf(partition), nowMs);
    const isTaking = this.#acceptsJobs && !this.#reports.isFull;
    this.#asks.send(isTaking, this.#prefetched.size, nowMs);
    let isIdle = this.#reports.outcomeCount === 0;
    for (const link of links.all) {
      link.flush();
      isIdle &&= link.openCount === 0;
    }
    if (isIdle) {
      this.#quiet?.resolve();
      this.#quiet = undefined;
    }
    if (isIdle && this.#state === "closing") this.#end(undefined);
  }

  #tick(): void {
    const { environment, options } = this.#options.cluster;
    this.#timer = environment.timers.after(TICK_MS, () => this.#tick());
    const nowMs = this.#now();
    const isBehind = this.locks.isBehind(nowMs);
    this.#renewIfBehind(nowMs);
    for (const lock of this.locks.tick(nowMs)) {
      this.#reports.renew(lock);
      // A leader that is elected again has lost the progress, and its layout may not show that.
      this.#progress.repeat(lock.jobs);
    }
    this.#progress.tick();
    // Catching up does not count as waiting, or a slow network would let no job begin at all.
    const surplus = this.#prefetched.takeOlder((this.#catchUp.sinceMs ?? nowMs) - PREFETCH_MS_MAX);
    for (const job of surplus) job.settle(JOB_RELEASED);
    if (surplus.length > 0) this.#executor.onSurplus();
    this.#reports.tick();
    if (++this.#tickCount % GIVE_UP_TICKS === 0) {
      const message = "no leader has confirmed the job's outcome in time; the worker keeps trying";
      const timedOut = (): CodedError => new CodedError("REQUEST_TIMED_OUT", message);
      this.#reports.giveUp(nowMs - options.requestTimeoutMs, timedOut);
    }
    this.links.tick(TICK_MS, nowMs);
    // A running handler may block the event loop again before the end of this turn.
    if (isBehind) this.#flush();
    else this.flushSoon();
    if (this.#catchUp.tick()) this.#onChange();
  }

  #end(error: CodedError | undefined): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    const reason = error ?? new CodedError("CLOSED", "the worker was closed");
    this.#timer.cancel();
    this.#stopWatching();
    this.#catchUp.end();
    this.#catchUp.endTurn();
    this.links.close();
    this.failures.close();
    for (const job of this.locks.jobs()) job.takeAway(JOB_RELEASED, reason);
    this.#reports.giveUp(Number.POSITIVE_INFINITY, () => reason);
    this.#quiet?.resolve();
    this.#ended.resolve(error);
    this.#accepted.resolve();
  }

  #now(): number {
    return this.#options.cluster.environment.clock.monotonicMs();
  }
}
