import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { CallContext } from "../groups/call-context.ts";
import { runSettings } from "../groups/run-options.ts";
import { type RetryPolicy, retryDelayMs } from "../handlers/core/retry-policy.ts";
import { FailureLog } from "../handlers/failure-log.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import type { Scope } from "../runtime/scope.ts";
import { endAfter } from "../tracing/end-after.ts";
import { Tracer } from "../tracing/tracer.ts";
import { RetryState, type StepAttempt } from "./core/retry-state.ts";
import { ForeignPositions, isForeign } from "./foreign-positions.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { describeStep, offsetError, timeoutError, transactionError } from "./projection-errors.ts";
import { warnIfGoneBack } from "./projection-warnings.ts";

/** Moves stored positions from one offset to another, with all the records between the two. */
interface Step<Key, Value> {
  readonly moves: readonly {
    readonly key: PositionKey;
    readonly origin: string;
    readonly from: number;
    readonly end: number;
  }[];
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** The offset after the records. In time order, it is the sum over all partitions. */
  readonly end: number;
  /** Aborts when the partitions are gone. */
  readonly signal: AbortSignal;
}

/** "moved": the store had other offsets than the step expected, so nothing was applied. */
interface Committed {
  readonly kind: "applied" | "moved";
  /** What is stored afterwards, for each move. */
  readonly offsets: readonly number[];
}

const MAX_DEFAULT = 500;
const TIMEOUT_MS = 60_000;
/** OpenTelemetry drops further links by default. */
const LINKS_MAX = 128;

/** Runs a projection's transactions with their time limit and span, and judges their failures. */
export class StoreTransactions<Key, Value> {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #retry: RetryPolicy;
  readonly #foreign: ForeignPositions;
  readonly #failures: FailureLog<{ readonly name: string; readonly attempt: number }>;
  /** Isolating only `apply` would cut it off from a transaction in the store's AsyncLocalStorage. */
  readonly #isolated = isolateCalls((call: () => Promise<Committed | CodedError>) => call());
  #hasStarted = false;

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    const { group, retry } = options;
    this.#cluster = cluster;
    this.#scope = scope;
    this.#options = options;
    this.#foreign = new ForeignPositions(cluster);
    const attempts = retry?.attempts ?? Number.POSITIVE_INFINITY;
    this.#retry = runSettings({ retry: { ...retry, attempts } }, "after").retry;
    const wording = { fields: { group }, items: `transactions of projection ${group}` };
    this.#failures = new FailureLog({ ...wording, describe: (item) => item }, cluster.environment);
    scope.onClose(() => this.#failures.close());
  }

  newRetries(): RetryState {
    return new RetryState({
      max: this.#options.max ?? MAX_DEFAULT,
      timeoutMs: this.#options.timeoutMs ?? TIMEOUT_MS,
      attempts: this.#retry.attempts,
    });
  }

  /** Uses the store without a position, so that a table which is dropped later counts as lost. */
  async touch(signal: AbortSignal): Promise<void> {
    if (this.#options.store.advanceAll === undefined) return;
    await Promise.allSettled([this.#advance({ moves: [], records: [], end: 0, signal }, 1)]);
  }

  /** Tries a step once, and notes that in `retries`. Rejects if the projection cannot continue. */
  async attempt(
    step: Step<Key, Value>,
    retries: RetryState,
  ): Promise<Committed | { readonly kind: "failed"; readonly delayMs: number }> {
    const { clock, logger, random } = this.#cluster.environment;
    const { group } = this.#options;
    const { moves, records, end } = step;
    const { attempt, error: earlier } = retries;
    const startMs = clock.monotonicMs();
    const measure = (): StepAttempt => {
      return { end, recordCount: records.length, spentMs: clock.monotonicMs() - startMs };
    };
    let outcome: Committed | CodedError;
    try {
      outcome = await this.#isolated(() => this.#advanceInSpan(step, attempt));
    } catch (error) {
      if (step.signal.aborted) return { kind: "failed", delayMs: 0 };
      const { name, place } = describeStep(group, moves, records);
      const failure = transactionError(name, place, error);
      const failed = { attempt: retries.failuresInARow + 1, error };
      const delayMs = retryDelayMs(this.#retry, failed, random);
      if (delayMs === undefined) throw failure;
      retries.onFailed(measure(), failure, delayMs);
      const item = { ...place, name: `projection ${group}: ${name}`, attempt };
      this.#failures.note(item, "has failed", error);
      return { kind: "failed", delayMs };
    }
    if (outcome instanceof CodedError) throw outcome;
    const { offsets } = outcome;
    for (const [at, { key, from }] of moves.entries())
      warnIfGoneBack(logger, key, from, offsets[at] ?? 0);
    if (outcome.kind === "applied") retries.onApplied(measure());
    else retries.onMoved();
    if (earlier !== undefined && retries.error === undefined) {
      logger.info(describeStep(group, moves, []).place, `projection ${group} runs again`);
    }
    return outcome;
  }

  #advanceInSpan(step: Step<Key, Value>, attempt: number): Promise<Committed | CodedError> {
    const { records } = step;
    const run = (): Promise<Committed | CodedError> => this.#advance(step, attempt);
    const span =
      records[0] &&
      Tracer.of(this.#cluster)?.start({
        type: "process",
        topic: records[0].topic,
        group: this.#options.group,
        attempt,
        recordCount: records.length,
        parent: records.length === 1 ? records[0] : undefined,
        links: records.slice(0, LINKS_MAX),
      });
    return span === undefined ? run() : endAfter(span, () => span.run(run));
  }

  /** Resolves with an error if a position is unusable, and rejects if the transaction has failed. */
  async #advance(step: Step<Key, Value>, attempt: number): Promise<Committed | CodedError> {
    const { moves, records } = step;
    const { store, orderBy, timeoutMs = TIMEOUT_MS } = this.#options;
    const context = new CallContext(attempt, step.signal);
    const { signal } = context;
    let outcome: Committed | CodedError | undefined;
    let hasLock = false;
    const work = async (
      tx: unknown,
      found: readonly (StoredPosition | undefined)[],
    ): Promise<readonly StoredPosition[]> => {
      signal.throwIfAborted();
      hasLock = true;
      const rows = moves.map((move, at) => ({
        move,
        stored: found[at] ?? { offset: 0n, origin: move.origin },
      }));
      for (const { move, stored } of rows) {
        outcome = offsetError(move.key, stored);
        if (isForeign(stored, move.origin)) {
          outcome ??= await this.#foreign.refusal(move, stored, signal);
          signal.throwIfAborted();
        }
        if (outcome !== undefined) return rows.map((row) => row.stored);
      }
      // The offsets differ after a lost answer, another instance's write or a database's failover.
      const isNext = rows.every(({ move, stored }) => Number(stored.offset) === move.from);
      if (isNext && records.length > 0) await this.#options.apply([...records], tx, context);
      // `apply` may have reacted to its signal by returning early.
      signal.throwIfAborted();
      const offsets = rows.map(({ move, stored }) => (isNext ? move.end : Number(stored.offset)));
      outcome = { kind: isNext ? "applied" : "moved", offsets };
      return moves.map(({ origin }, at) => ({ offset: BigInt(offsets[at] ?? 0), origin }));
    };
    const workOnOne = async (tx: unknown, found?: StoredPosition): Promise<StoredPosition> =>
      (await work(tx, [found]))[0] as StoredPosition;
    const keys = moves.map(({ key }) => key);
    const only = orderBy === "time" ? undefined : keys[0];
    try {
      const limits = { signal, timeoutMs, hasStarted: this.#hasStarted };
      const advanced = only
        ? store.advance(only, workOnOne, limits)
        : store.advanceAll?.(keys, work, limits);
      const late = (): CodedError => timeoutError(timeoutMs, hasLock);
      await this.#scope.within(Promise.resolve(advanced), { timeoutMs, signal: step.signal }, late);
    } catch (error) {
      context.abort(CodedError.from(error));
      throw error;
    }
    context.end();
    this.#hasStarted = true;
    const method = only ? "store.advance" : "store.advanceAll";
    return (
      outcome ??
      new CodedError("INVALID_CONFIG", `${method} must await work, and reject if work does`)
    );
  }
}
