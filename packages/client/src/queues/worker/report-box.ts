import type { CodedError } from "@stratalog/base";
import { fromWireError, type WorkReceipt } from "@stratalog/protocol";
import { isAccessError } from "../../connection/core/access-errors.ts";
import type { HeldLock } from "../core/held-lock.ts";
import { lostOf, runsOf, settlementOf, type Settling } from "../core/settlement.ts";
import type { WorkLink } from "./work-link.ts";

/** An outcome, with those who wait for its answer. */
export interface Reported extends Settling {
  readonly lock: HeldLock<unknown>;
  readonly settledMs: number;
  /** Learns whether the outcome has counted, or that no answer came in time. */
  answer: PromiseWithResolvers<void> | undefined;
  /** Is called when a leader has answered, whatever it said. */
  readonly onReceipt?: (() => void) | undefined;
  readonly abortReason?: CodedError | undefined;
}

/** Gets what the receipts say. */
export interface ReportListener<Lock> {
  onLockEnded(lock: Lock): void;
  /** Outcomes that came too late. Returns the error for those who wait for them. */
  onRefused(jobs: ReadonlySet<Reported>): CodedError;
  /** Removes the holds for which a report was refused. Returns false if it had none. */
  dropHolds(jobs: readonly Reported[], error: CodedError): boolean;
  /** The report will be sent again. */
  onFailed(link: WorkLink, partition: number, error: CodedError): void;
  /** No retry helps. */
  onFailure(error: CodedError): void;
}

/** What waits to be sent for one partition. */
interface Unsent<Lock> {
  readonly jobs: Reported[];
  readonly locks: Lock[];
  /** The link that has just failed to serve the partition; it is tried again at the next tick. */
  failedAt?: WorkLink | undefined;
}

interface Report<Lock> {
  readonly link: WorkLink;
  readonly partition: number;
  readonly runs: readonly (readonly Reported[])[];
  readonly locks: readonly Lock[];
  readonly sentMs: number;
  readonly resultBytes: number;
}

const OUTCOMES_MAX = 50_000;
const UNANSWERED_RESULT_BYTES = 8 * 1024 * 1024;
/** For each broker. */
const SENT_RESULT_BYTES = 2 * 1024 * 1024;
/** Stands for the metadata that a broker stores beside each value, or for the text of a problem. */
const RESULT_OVERHEAD_BYTES = 500;
const ITEMS_MAX = 5_000;
/** Unanswered reports; brokers take twice as many. */
const REPORTS_MAX = 5_000;

/** Sends outcomes and renewals to the partitions' leaders, again and again until one answers. */
export class ReportBox<Lock extends HeldLock<unknown>> {
  /** Outcomes that no broker has answered. */
  outcomeCount = 0;
  readonly #listener: ReportListener<Lock>;
  readonly #unsent = new Map<number, Unsent<Lock>>();
  readonly #sent = new Map<number, Report<Lock>>();
  #lastId = 0;
  #resultBytes = 0;

  constructor(listener: ReportListener<Lock>) {
    this.#listener = listener;
  }

  /** Whether so much is unanswered that the worker should take no more jobs. */
  get isFull(): boolean {
    return this.outcomeCount >= OUTCOMES_MAX || this.#resultBytes >= UNANSWERED_RESULT_BYTES;
  }

  /** Whether every outcome and renewal has been answered. */
  get isIdle(): boolean {
    return this.#unsent.size === 0 && this.#sent.size === 0;
  }

  /** The outcomes that no broker has answered. */
  unanswered(): readonly Reported[] {
    const unsent = [...this.#unsent.values()].flatMap(({ jobs }) => jobs);
    return [...unsent, ...[...this.#sent.values()].flatMap(({ runs }) => runs.flat())];
  }

  add(job: Reported): void {
    this.outcomeCount++;
    this.#resultBytes += resultBytesOf(job);
    this.#unsentOf(job.lock.partition).jobs.push(job);
  }

  renew(lock: Lock): void {
    lock.isRenewing = true;
    this.#unsentOf(lock.partition).locks.push(lock);
  }

  /** Hands what waits to the links of its leaders. */
  send(linkOf: (partition: number) => WorkLink | undefined, nowMs: number): void {
    for (const [partition, unsent] of this.#unsent) {
      const link = linkOf(partition);
      if (link === undefined || link === unsent.failedAt) continue;
      if (this.#sent.size >= REPORTS_MAX) return;
      if (this.#resultBytes > 0) this.#sendWithResults({ link, partition, sentMs: nowMs }, unsent);
      else {
        const runs = runsOf(unsent.jobs.splice(0, ITEMS_MAX));
        const locks = unsent.locks.splice(0, ITEMS_MAX);
        this.#post({ link, partition, runs, locks, sentMs: nowMs, resultBytes: 0 });
      }
      if (unsent.jobs.length + unsent.locks.length === 0) this.#unsent.delete(partition);
    }
  }

  onReceipt({ id, refused, endedTokens, error }: WorkReceipt, nowMs: number): void {
    const report = this.#sent.get(id);
    if (report === undefined) return;
    this.#sent.delete(id);
    if (error !== null) {
      this.#onError(report, fromWireError(error));
      return;
    }
    const lost = lostOf(report.runs, refused, ({ lock }) => lock.isValid(nowMs));
    const refusal = lost.size === 0 ? undefined : this.#listener.onRefused(lost);
    for (const run of report.runs) {
      this.outcomeCount -= run.length;
      for (const job of run) {
        this.#resultBytes -= resultBytesOf(job);
        if (refusal === undefined || !lost.has(job)) job.answer?.resolve();
        else job.answer?.reject(mayHaveCounted(job) ? refusal.withOutcomeUnknown() : refusal);
        job.onReceipt?.();
      }
    }
    const ended = new Set(endedTokens);
    for (const lock of report.locks) {
      if (ended.has(lock.token)) this.#listener.onLockEnded(lock);
      else lock.noteRenewed(report.sentMs);
    }
  }

  /** Stops waiting for the answers to some reports, and sends them again. */
  takeBack(isMeant: (link: WorkLink, partition: number) => boolean): void {
    for (const [id, report] of this.#sent) {
      if (!isMeant(report.link, report.partition)) continue;
      this.#sent.delete(id);
      this.#putBack(report, true);
    }
  }

  /** Lets failed reports be sent again. */
  tick(): void {
    for (const unsent of this.#unsent.values()) unsent.failedAt = undefined;
  }

  /** Tells those who wait for an outcome from before `beforeMs` that it is unknown. */
  giveUp(beforeMs: number, reason: () => CodedError): void {
    const unsent = [...this.#unsent.values()].map(({ jobs }) => jobs);
    for (const jobs of [...unsent, ...[...this.#sent.values()].flatMap(({ runs }) => runs)]) {
      for (const job of jobs) {
        if (job.answer === undefined || job.settledMs >= beforeMs) continue;
        job.answer.reject(reason().withOutcomeUnknown());
        job.answer = undefined;
      }
    }
  }

  /** Too many results at once would all time out together, so the rest wait and keep their locks. */
  #sendWithResults(to: Pick<Report<Lock>, "link" | "partition" | "sentMs">, unsent: Unsent<Lock>) {
    let roomBytes = SENT_RESULT_BYTES;
    for (const sent of this.#sent.values())
      if (sent.link === to.link) roomBytes -= sent.resultBytes;
    const done: Reported[] = [];
    const others: Reported[] = [];
    let resultBytes = 0;
    for (const job of unsent.jobs.splice(0)) {
      const report = job.outcome.action === "done" ? done : others;
      if (report.length < ITEMS_MAX && (report === others || resultBytes < roomBytes)) {
        report.push(job);
        resultBytes += resultBytesOf(job);
      } else {
        unsent.jobs.push(job);
        if (job.lock.keepsResults && job.lock.needsRenewal(to.sentMs)) this.renew(job.lock as Lock);
      }
    }
    const locks = unsent.locks.splice(0, ITEMS_MAX);
    // Results go to another partition, whose outage must not hold up renewals and other outcomes.
    if (others.length + locks.length > 0) {
      this.#post({ ...to, runs: runsOf(others), locks, resultBytes: 0 });
    }
    if (done.length > 0) this.#post({ ...to, runs: runsOf(done), locks: [], resultBytes });
  }

  #post(report: Report<Lock>): void {
    const { link, partition, runs, locks } = report;
    const id = (this.#lastId = (this.#lastId + 1) >>> 0);
    this.#sent.set(id, report);
    const renewTokens = locks.map((lock) => lock.token);
    link.report({ id, partition, settlements: runs.map(settlementOf), renewTokens });
  }

  #onError(report: Report<Lock>, error: CodedError): void {
    if (this.#listener.dropHolds(report.runs.flat(), error)) {
      this.#putBack(report, false);
      return;
    }
    this.#putBack(report, error.outcomeUnknown).failedAt = report.link;
    const isFinal = ["QUEUE_NOT_FOUND", "INVALID_REQUEST"].includes(error.code);
    if (isFinal || isAccessError(error)) this.#listener.onFailure(error);
    else this.#listener.onFailed(report.link, report.partition, error);
  }

  #putBack({ partition, runs, locks }: Report<Lock>, isRepeated: boolean): Unsent<Lock> {
    const unsent = this.#unsentOf(partition);
    for (const job of runs.flat()) {
      job.isRepeated ||= isRepeated;
      unsent.jobs.push(job);
    }
    unsent.locks.push(...locks);
    return unsent;
  }

  #unsentOf(partition: number): Unsent<Lock> {
    let unsent = this.#unsent.get(partition);
    if (unsent === undefined) {
      unsent = { jobs: [], locks: [] };
      this.#unsent.set(partition, unsent);
    }
    return unsent;
  }
}

/** A refused "done" has not counted, because its job is still in the queue. */
function mayHaveCounted({ isRepeated, outcome }: Reported): boolean {
  return isRepeated && outcome.action !== "done";
}

function resultBytesOf({ outcome: { result } }: Reported): number {
  return result === undefined ? 0 : RESULT_OVERHEAD_BYTES + (result.value?.length ?? 0);
}
