import { CodedError, deferred } from "@stratalog/base";
import { onAbort } from "../abort-watch.ts";
import type { Cluster } from "../cluster.ts";
import type { ProducerOptions, SendGate } from "../producer/producer-options.ts";
import { abortedError, Scope } from "../scope.ts";
import { abortedBy } from "./endings.ts";
import { RunningTransaction, type RecordWriter } from "./running-transaction.ts";
import { unlessSerialized } from "./serialized-bytes.ts";
import { WriterSession } from "./writer-session.ts";

/** The parts that a runner uses. */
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
/** A nested call looks like any that queues, short of hooks that slow every promise of the process. */
const NESTING_HINT =
  "other transactions of this producer wait for it, so its function must not await one: pass tx on instead";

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

  constructor(cluster: Cluster, { options, scope, newWriter }: TransactionRunnerOptions) {
    this.#cluster = cluster;
    this.#parent = scope;
    this.#scope = new Scope("producer", cluster.environment.timers, scope);
    this.#timeoutMs = options.transactionTimeoutMs ?? TRANSACTION_TIMEOUT_MS;
    this.#session = new WriterSession(cluster, options.transactionalId, this.#timeoutMs);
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
  async run<T>(
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    if (this.#waitingCount >= WAITING_MAX) {
      throw new CodedError("BUFFER_FULL", `${WAITING_MAX} transactions wait already: await them`);
    }
    const before = this.#last;
    const done = deferred<void>();
    this.#last = before.then(() => done.promise);
    this.#waitingCount++;
    const cancel = new AbortController();
    const unlinks = [
      this.#scope.onClose(() => cancel.abort(this.#scope.closedError())),
      signal && onAbort(signal, () => cancel.abort(abortedError(signal))),
    ];
    try {
      await this.#scope.race(before, signal);
      await this.ready(cancel.signal).catch((thrown: unknown) => {
        this.#scope.check(signal);
        const error = CodedError.from(thrown);
        throw error.retriable || error.outcomeUnknown ? abortedBy(error) : error;
      });
      this.#scope.check(signal);
      return await this.#runOpen(work, cancel.signal);
    } finally {
      for (const unlink of unlinks) unlink?.();
      this.#waitingCount--;
      done.resolve();
    }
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

  async #runOpen<T>(
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    signal: AbortSignal,
  ): Promise<T> {
    this.#writer ??= this.#newWriter();
    const open = new RunningTransaction(this.#cluster, this.#session, this.#writer);
    this.#open = open;
    try {
      const value = await this.#prepare(open, work, signal);
      if (open.isOpened) await this.#session.commit({ leftMs: this.#cluster.timeLeft(), signal });
      open.end(true);
      return value;
    } catch (thrown) {
      throw await this.#abandon(open, thrown);
    }
  }

  /** Runs `work` and waits for its writes. The timeout and the signal do not wait for `work`. */
  async #prepare<T>(
    open: RunningTransaction,
    work: (open: RunningTransaction) => T | PromiseLike<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const interrupted = deferred<never>();
    const interrupt = (cause: unknown): void => {
      if (!open.isPrepared) interrupted.reject(open.fail(cause));
    };
    const timer = this.#cluster.environment.timers.after(this.#timeoutMs, () => {
      const hint = this.#waitingCount > 1 ? `; ${NESTING_HINT}` : "";
      const message = `it took longer than transactionTimeoutMs, ${this.#timeoutMs} ms${hint}`;
      interrupt(new CodedError("REQUEST_TIMED_OUT", message, { outcomeUnknown: false }));
    });
    const unlink = onAbort(signal, () => interrupt(signal.reason));
    const prepared = async (): Promise<T> => {
      const value = await work(open);
      await open.prepare();
      return value;
    };
    try {
      return await Promise.race([prepared(), interrupted.promise]);
    } finally {
      timer.cancel();
      unlink();
    }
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
    open.end(false);
    // To a send, a newer instance looks like any other abort.
    return isEnding && !isUnknown ? (session.fenced ?? thrown) : thrown;
  }
}

/** A transaction needs the acknowledgement of a majority, and its commit waits for no linger. */
function writerOptions(options: ProducerOptions): ProducerOptions {
  const { key, value, ...rest } = options;
  return {
    ...rest,
    acks: "all",
    idempotent: true,
    lingerMs: 0,
    ...(key && { key: unlessSerialized(key) }),
    ...(value && { value: unlessSerialized(value) }),
  };
}
