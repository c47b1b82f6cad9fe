import { CodedError } from "@stratalog/base";
import { onAbort, raceAbort } from "../runtime/abort-watch.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ProducerOptions, SendGate } from "../produce/producer-options.ts";
import { abortedError, Scope } from "../runtime/scope.ts";
import { attemptInContext, runAttempt } from "../groups/attempt-context.ts";
import { TransactionAttempt } from "../groups/core/transaction-attempt.ts";
import { closeWhenDropped } from "./dropped-sessions.ts";
import { abortedBy, isUnanswered, outerFailed, timedOut, TIMEOUT_HINTS } from "./endings.ts";
import { RunningTransaction, type RecordWriter } from "./running-transaction.ts";
import type { InitTransactionsOptions, TransactionOptions } from "./transaction-options.ts";
import { WriterSession } from "./writer-session.ts";

/** The dependencies and settings of a runner. */
export interface TransactionRunnerOptions {
  readonly options: ProducerOptions;
  readonly scope: Scope;
  readonly newWriter: (options: ProducerOptions, gate: SendGate) => RecordWriter;
}

/** Default of `transactionTimeoutMs`. */
export const TRANSACTION_TIMEOUT_MS = 10_000;
/** A failed call waits this long for its abort, which frees the readers. */
const ABORT_MS = 2_000;
/** Share of the close timeout for running transactions; their abort gets the rest. */
const FINISH_SHARE = 0.8;
const WAITING_MAX = 100_000;
/** Share of the request timeout after which a call that has waited in an outage is given up. */
const WAITED_SHARE_MAX = 0.9;

/** A call that may run, because the earlier ones have ended. */
interface AdmittedCall {
  /** Aborts at the caller's signal and when the producer closes. */
  readonly cancelled: AbortSignal;
  /** Aborts as `cancelled` does, and at the call's own `timeoutMs`. */
  readonly interrupted: AbortSignal;
  readonly calledMs: number;
}

/** Transactions in a row have failed because no broker answered. */
interface Outage {
  readonly sinceMs: number;
  readonly error: CodedError;
}

/** Runs the transactions of one producer, one after the other, and decides how each has ended. */
export class TransactionRunner {
  readonly #cluster: Cluster;
  readonly #parent: Scope;
  /** Closes when no transaction may go on. */
  readonly #scope: Scope;
  readonly #timeoutMs: number;
  readonly #session: WriterSession;
  readonly #newWriter: () => RecordWriter;
  #writer: RecordWriter | undefined;
  #open: RunningTransaction | undefined;
  /** Resolves when the newest call has ended. */
  #last: Promise<void> = Promise.resolve();
  #waitingCount = 0;
  #outage: Outage | undefined;

  constructor(cluster: Cluster, { options, scope, newWriter }: TransactionRunnerOptions) {
    this.#cluster = cluster;
    this.#parent = scope;
    this.#scope = new Scope("producer", cluster.environment.timers, scope);
    this.#timeoutMs = options.transactionTimeoutMs ?? TRANSACTION_TIMEOUT_MS;
    this.#session = new WriterSession(cluster, options.transactionalId, this.#timeoutMs);
    this.#scope.onClose(closeWhenDropped(cluster, this, this.#session));
    const gate: SendGate = (queue, sender) => this.#open?.gate(queue, sender) === true;
    this.#newWriter = () => newWriter(writerOptions(options), gate);
    this.#scope.onClose(() => void this.#writer?.close({ timeoutMs: 0 }).catch(() => {}));
  }

  /** Fences predecessors, and waits until the last transaction has ended everywhere. */
  async ready(signal: AbortSignal): Promise<void> {
    await this.#cluster.contact(signal);
    await this.#session.ready({ leftMs: this.#cluster.timeLeft(), signal });
  }

  /** Runs `work` in a transaction, once the earlier calls have ended. */
  run<T>(
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    options: TransactionOptions = {},
  ): Promise<T> {
    const { signal, timeoutMs } = options;
    let isBegun = false;
    const caller = attemptInContext();
    const running = this.#afterEarlierCalls(options, async (call) => {
      // A function that awaits this call means both to be one, so this half must not commit alone.
      if (TransactionAttempt.isInFailed(caller, this.#session)) throw outerFailed();
      await this.#begin(call, timeoutMs);
      this.#scope.check(signal);
      isBegun = true;
      return await this.#runOpen(work, call, timeoutMs);
    });
    return running.catch((thrown: unknown) => {
      if (isBegun) throw thrown;
      const error = CodedError.from(thrown);
      const isPassing = error.retriable || error.outcomeUnknown;
      throw isPassing && error.code !== "BUFFER_FULL" ? abortedBy(error) : error;
    });
  }

  /** Takes the transactional id, once the earlier calls have ended. */
  init(options: InitTransactionsOptions): Promise<void> {
    return this.#afterEarlierCalls(options, async ({ interrupted }) => {
      try {
        await this.#cluster.contact(interrupted);
        const leftMs = this.#cluster.timeLeft(options.timeoutMs);
        this.#session.useTimeout(this.#timeoutMs);
        await this.#session.ready({ leftMs, signal: interrupted });
      } catch (error) {
        throw interrupted.aborted ? interrupted.reason : error;
      }
    });
  }

  /** Resolves when the calls so far have ended. */
  idle(): Promise<void> {
    return this.#last;
  }

  /** Lets the calls so far end, and aborts the rest, within `timeoutMs`. */
  async close(timeoutMs: number): Promise<void> {
    const leftMs = this.#cluster.timeLeft(timeoutMs);
    await this.#parent.waitFor(this.#last, timeoutMs * FINISH_SHARE);
    this.#scope.close();
    const limits = { leftMs: this.#cluster.timeLeft(ABORT_MS), signal: this.#parent.signal };
    const closing = this.#last.then(() => this.#session.close(limits));
    await this.#parent.waitFor(closing, Math.max(0, leftMs()));
  }

  /** Calls `step` when the earlier calls have ended. */
  async #afterEarlierCalls<T>(
    { signal, timeoutMs }: TransactionOptions,
    step: (call: AdmittedCall) => Promise<T>,
  ): Promise<T> {
    if (this.#waitingCount >= WAITING_MAX) {
      throw new CodedError(
        "BUFFER_FULL",
        `${WAITING_MAX} transactions are already waiting: await them`,
      );
    }
    const before = this.#last;
    const done = Promise.withResolvers<void>();
    this.#last = before.then(() => done.promise);
    this.#waitingCount++;
    const calledMs = this.#nowMs();
    const cancel = new AbortController();
    const interrupt = timeoutMs === undefined ? cancel : new AbortController();
    const abort = (reason: CodedError): void => {
      cancel.abort(reason);
      interrupt.abort(reason);
    };
    let isWaiting = true;
    const timer =
      timeoutMs === undefined
        ? undefined
        : this.#cluster.environment.timers.after(timeoutMs, () => {
            const hint = isWaiting ? TIMEOUT_HINTS.waiting : this.#hint();
            interrupt.abort(timedOut(`timeoutMs, ${timeoutMs} ms`, hint));
          });
    const unlinks = [
      this.#scope.onClose(() => abort(this.#scope.closedError())),
      signal && onAbort(signal, () => abort(abortedError(signal))),
    ];
    try {
      this.#scope.check(signal);
      await raceAbort(before, [interrupt.signal], () => CodedError.from(interrupt.signal.reason));
      isWaiting = false;
      return await step({ cancelled: cancel.signal, interrupted: interrupt.signal, calledMs });
    } finally {
      timer?.cancel();
      for (const unlink of unlinks) unlink?.();
      this.#waitingCount--;
      done.resolve();
    }
  }

  /**
   * Makes the session ready, within the request timeout. The time that the call has waited behind
   * transactions which got no answer counts, so that a queue of calls fails together in an outage.
   * The wait behind healthy transactions does not, however long their queue is.
   */
  async #begin(
    { interrupted, calledMs }: AdmittedCall,
    timeoutMs: number | undefined,
  ): Promise<void> {
    const cluster = this.#cluster;
    const startMs = this.#nowMs();
    const outage = this.#outage;
    const waitedMs = outage === undefined ? 0 : startMs - Math.max(calledMs, outage.sinceMs);
    const { requestTimeoutMs } = cluster.options;
    // Retries end a little before their deadline, and the rest is too short for an answer.
    if (outage !== undefined && waitedMs >= requestTimeoutMs * WAITED_SHARE_MAX) throw outage.error;
    try {
      await cluster.contact(interrupted);
      const leftMs = cluster.timeLeft(requestTimeoutMs - waitedMs);
      // The coordinator must not abort a transaction before the timeout that its call has set.
      this.#session.useTimeout(Math.max(this.#timeoutMs, Math.ceil(timeoutMs ?? 0)));
      await this.#session.ready({ leftMs, signal: interrupted });
      if (interrupted.aborted) throw interrupted.reason;
    } catch (thrown) {
      if (interrupted.aborted) throw interrupted.reason;
      const error = CodedError.from(thrown);
      if (isUnanswered(error)) this.#outage = { sinceMs: outage?.sinceMs ?? startMs, error };
      throw error;
    }
  }

  async #runOpen<T>(
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    call: AdmittedCall,
    timeoutMs: number | undefined,
  ): Promise<T> {
    this.#writer ??= this.#newWriter();
    const open = new RunningTransaction(this.#cluster, this.#session, this.#writer);
    this.#open = open;
    const startMs = this.#nowMs();
    try {
      const value = await this.#prepare(open, work, call.interrupted, timeoutMs === undefined);
      const limits = { leftMs: this.#cluster.timeLeft(), signal: call.cancelled };
      if (open.isOpened) await this.#session.commit(limits);
      open.end("committed");
      this.#outage = undefined;
      return value;
    } catch (thrown) {
      const cause = open.isPrepared ? CodedError.from(thrown).cause : open.failure?.cause;
      const sinceMs = this.#outage?.sinceMs ?? startMs;
      this.#outage =
        CodedError.is(cause) && isUnanswered(cause) ? { sinceMs, error: cause } : undefined;
      throw await this.#abandon(open, thrown);
    } finally {
      this.#open = undefined;
    }
  }

  /** Runs `work` and waits for its writes. The timeout and the signal do not wait for `work`. */
  async #prepare<T>(
    open: RunningTransaction,
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    signal: AbortSignal,
    hasDefaultTimeout: boolean,
  ): Promise<T> {
    const interrupted = Promise.withResolvers<never>();
    const interrupt = (cause: unknown): void => {
      if (!open.isPrepared) interrupted.reject(open.fail(cause));
    };
    const onTimeout = (): void =>
      interrupt(timedOut(`transactionTimeoutMs, ${this.#timeoutMs} ms`, this.#hint()));
    const { timers } = this.#cluster.environment;
    const timer = hasDefaultTimeout ? timers.after(this.#timeoutMs, onTimeout) : undefined;
    const unlink = onAbort(signal, () => interrupt(signal.reason));
    const prepared = async (): Promise<T> => {
      const value = await runAttempt(open.attempt, () => work(open));
      await open.prepare();
      return value;
    };
    try {
      return await Promise.race([prepared(), interrupted.promise]);
    } finally {
      timer?.cancel();
      unlink();
    }
  }

  /** The likely reason why the running call has timed out. */
  #hint(): string | undefined {
    if (this.#open === undefined) return TIMEOUT_HINTS.beginning;
    if (this.#open.isWriting) return TIMEOUT_HINTS.writing;
    return this.#waitingCount > 1 ? TIMEOUT_HINTS.nesting : undefined;
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }

  /** Ends a transaction that has not certainly committed. Returns the error for its caller. */
  async #abandon(open: RunningTransaction, thrown: unknown): Promise<unknown> {
    const session = this.#session;
    const isEnding = thrown === open.failure || open.isPrepared;
    const isUnknown = open.isPrepared && CodedError.from(thrown).code === "OUTCOME_UNKNOWN";
    open.fail(thrown);
    if (open.isUsed) this.#writer = undefined;
    if (open.isUsed && !isUnknown) {
      await open.quiet();
      await session.abort({ leftMs: this.#cluster.timeLeft(ABORT_MS), signal: undefined });
    }
    open.end(isUnknown ? "unknown" : "aborted");
    // To a send, a newer instance looks like any other abort.
    return isEnding && !isUnknown ? (session.fenced ?? thrown) : thrown;
  }
}

/** A transaction needs the acknowledgement of a majority, and its commit waits for no linger. */
function writerOptions(options: ProducerOptions): ProducerOptions {
  return { ...options, acks: "all", idempotent: true, lingerMs: 0 };
}
