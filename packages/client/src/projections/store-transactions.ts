import { CodedError } from "@stratalog/base";
import type { RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { Feed } from "../fetch/feed.ts";
import { CallContext } from "../groups/call-context.ts";
import { runSettings } from "../groups/run-options.ts";
import { type RetryPolicy, retryDelayMs } from "../handlers/core/retry-policy.ts";
import { FailureLog } from "../handlers/failure-log.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import { markClosures } from "../runtime/function-marks.ts";
import type { Scope } from "../runtime/scope.ts";
import { endAfter } from "../tracing/end-after.ts";
import { Tracer } from "../tracing/tracer.ts";
import { RetryState, type StepAttempt } from "./core/retry-state.ts";
import { ForeignPositions, isForeign } from "./foreign-positions.ts";
import { GroupNotes } from "./group-notes.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { describeStep, offsetError, timeoutError, transactionError } from "./projection-errors.ts";
import { warnIfGoneBack } from "./projection-warnings.ts";
import { type FillPositions, hasStartPoint, isUnsaved, storeStart } from "./start-positions.ts";

/** Moves stored positions from one offset to another, with all the records between the two. */
interface Step<Key, Value> {
  readonly moves: readonly {
    readonly key: PositionKey;
    readonly origin: string;
    readonly from: number;
    readonly end: number;
    readonly feed?: Feed | undefined;
  }[];
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** The offset after the records. In time order, it is the sum over all partitions. */
  readonly end: number;
  /** Aborts when the partitions are gone. */
  readonly signal: AbortSignal;
  /** The topics whose start has to be stored first. */
  readonly starting?: readonly string[];
}

/** "moved": the store had other offsets than the step expected, so nothing was applied. */
interface Committed {
  readonly kind: "applied" | "moved";
  /** What is stored afterwards, for each move. */
  readonly offsets: readonly number[];
  readonly tableId?: string | undefined;
}

/** A transaction's work: it returns its result, and the positions to save. */
type Work<Result> = (
  found: readonly (StoredPosition | undefined)[],
  transaction: {
    readonly tx: unknown;
    readonly context: CallContext;
    readonly tableId?: string | undefined;
  },
) => Promise<readonly [result: Result | CodedError, positions: readonly StoredPosition[]]>;

/** Positions for which `from` has yet to be stored. */
interface Unstarted {
  readonly kind: "unstarted";
  readonly keys: readonly PositionKey[];
}

const UNSAVED: StoredPosition = { offset: 0n, origin: null };

const MAX_DEFAULT = 500;
const TIMEOUT_MS = 60_000;
/** OpenTelemetry drops further links by default. */
const LINKS_MAX = 128;

/** Runs a projection's transactions with their time limit and span, and judges their failures. */
export class StoreTransactions<Key, Value> {
  readonly notes: GroupNotes;
  /** Those of `storeStarts`. */
  readonly startRetries: RetryState;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #retry: RetryPolicy;
  readonly #foreign: ForeignPositions;
  readonly #failures: FailureLog<{ readonly name: string; readonly attempt: number }>;
  /** Isolating only `apply` would cut it off from a transaction in the store's AsyncLocalStorage. */
  readonly #isolated = isolateCalls((call: () => Promise<Committed | CodedError>) => call());
  readonly #apply = async (apply: () => unknown): Promise<void> => {
    this.#applyCount++;
    try {
      await apply();
    } finally {
      this.#applyCount--;
    }
  };
  readonly #mark = markClosures(this.#apply);
  #applyCount = 0;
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
    this.notes = new GroupNotes(cluster, options);
    this.startRetries = this.newRetries();
  }

  get running(): RunningCode {
    // A call that has timed out may still run beside its repeat.
    return { count: Math.min(this.#applyCount, 1), mark: this.#mark };
  }

  newRetries(): RetryState {
    return new RetryState({
      max: this.#options.max ?? MAX_DEFAULT,
      timeoutMs: this.#options.timeoutMs ?? TIMEOUT_MS,
      attempts: this.#retry.attempts,
    });
  }

  /** Stores where a new projection starts in each topic. `onFailed` is called before each retry. */
  async storeStarts(reading: Scope, onFailed: () => void): Promise<void> {
    if (!hasStartPoint(this.#options)) return;
    const starting = [...new Set(this.#options.topics)];
    const step = { moves: [], records: [], end: 0, signal: reading.signal, starting };
    for (;;) {
      const outcome = await this.attempt(step, this.startRetries);
      if (outcome.kind !== "failed") return;
      reading.check();
      onFailed();
      await reading.sleep(outcome.delayMs);
    }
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
    await this.notes.noteCompaction(
      moves.filter((move) => move.end > move.from),
      step.signal,
    );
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
    const { offsets, tableId } = outcome;
    for (const [at, { key, from }] of moves.entries()) {
      warnIfGoneBack(logger, key, from, offsets[at] ?? 0);
      this.notes.onStored(key, offsets[at] ?? 0, tableId);
    }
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
    const { starting, signal } = step;
    if (starting !== undefined) {
      for (const topic of starting) await this.#storeStart(topic, [], signal);
      return { kind: "applied", offsets: [] };
    }
    const first = await this.#move(step, attempt);
    if (first instanceof CodedError || first.kind !== "unstarted") return first;
    // The read model is being rebuilt, or a topic or a partition is new.
    for (const topic of new Set(first.keys.map((key) => key.topic))) {
      const unsaved = first.keys.filter((key) => key.topic === topic);
      await this.#storeStart(topic, unsaved, signal);
    }
    const second = await this.#move(step, attempt);
    if (second instanceof CodedError || second.kind !== "unstarted") return second;
    throw new Error("the start was not stored: a store must save the origin, also with offset 0");
  }

  #storeStart(topic: string, unsaved: readonly PositionKey[], signal: AbortSignal): Promise<void> {
    const fill: FillPositions = async (keys, startOf) => {
      const result = await this.#transact(keys, { attempt: 1, signal }, (found, { tableId }) => {
        const missing = keys.filter((_key, at) => isUnsaved(found[at]));
        const loss = missing.map((key) => this.notes.lossError(key, tableId)).find(Boolean);
        const positions = keys.map((key, at) => {
          const start = loss === undefined && isUnsaved(found[at]) ? startOf(key) : undefined;
          return start ?? found[at] ?? UNSAVED;
        });
        return Promise.resolve([loss ?? missing.length > 0, positions]);
      });
      if (result instanceof CodedError) throw result;
      return result;
    };
    return storeStart(this.#cluster, { ...this.#options, topic, signal }, { unsaved, fill });
  }

  #move(step: Step<Key, Value>, attempt: number): Promise<Committed | Unstarted | CodedError> {
    const { moves, records } = step;
    const needsStart = hasStartPoint(this.#options);
    const work: Work<Committed | Unstarted> = async (found, { tx, context, tableId }) => {
      const { signal } = context;
      const rows = moves.map((move, at) => ({
        move,
        stored: found[at] ?? (needsStart ? UNSAVED : { offset: 0n, origin: move.origin }),
      }));
      const unchanged = rows.map((row) => row.stored);
      const unsaved = moves.filter((_move, at) => isUnsaved(found[at])).map(({ key }) => key);
      let error = unsaved.map((key) => this.notes.lossError(key, tableId)).find(Boolean);
      for (const { move, stored } of rows) {
        error ??= offsetError(move.key, stored);
        if (isForeign(stored, move.origin)) {
          error ??= await this.#foreign.refusal(move, stored, signal);
          signal.throwIfAborted();
        }
      }
      if (error !== undefined) return [error, unchanged];
      if (needsStart && unsaved.length > 0)
        return [{ kind: "unstarted", keys: unsaved }, unchanged];
      // The offsets differ after a lost answer, another instance's write or a database's failover.
      const isNext = rows.every(({ move, stored }) => Number(stored.offset) === move.from);
      if (isNext && records.length > 0) {
        await this.#apply(() => this.#options.apply([...records], tx, context));
      }
      // `apply` may have reacted to its signal by returning early.
      signal.throwIfAborted();
      const offsets = rows.map(({ move, stored }) => (isNext ? move.end : Number(stored.offset)));
      return [
        { kind: isNext ? "applied" : "moved", offsets, tableId },
        moves.map(({ origin }, at) => ({ offset: BigInt(offsets[at] ?? 0), origin })),
      ];
    };
    const keys = moves.map(({ key }) => key);
    return this.#transact(keys, { attempt, signal: step.signal }, work);
  }

  /** Runs one transaction of the store within the time limit. */
  async #transact<Result>(
    keys: readonly PositionKey[],
    { attempt, signal: outer }: { readonly attempt: number; readonly signal: AbortSignal },
    work: Work<Result>,
  ): Promise<Result | CodedError> {
    const { store, orderBy, timeoutMs = TIMEOUT_MS } = this.#options;
    const context = new CallContext(attempt, outer);
    const { signal } = context;
    let outcome: Result | CodedError | undefined;
    let hasLock = false;
    const workOnAll = async (
      tx: unknown,
      found: readonly (StoredPosition | undefined)[],
      tableId?: string,
    ): Promise<readonly StoredPosition[]> => {
      signal.throwIfAborted();
      hasLock = true;
      const [result, positions] = await work(found, { tx, context, tableId });
      outcome = result;
      return positions;
    };
    const workOnOne = async (tx: unknown, found?: StoredPosition, tableId?: string) =>
      (await workOnAll(tx, [found], tableId))[0] as StoredPosition;
    const only = orderBy === "time" ? undefined : keys[0];
    try {
      const { groupHasOffsets = false } = this.notes;
      const limits = { signal, timeoutMs, hasStarted: this.#hasStarted, groupHasOffsets };
      const advanced = only
        ? store.advance(only, workOnOne, limits)
        : store.advanceAll?.(keys, workOnAll, limits);
      const late = (): CodedError => timeoutError(timeoutMs, hasLock);
      await this.#scope.within(Promise.resolve(advanced), { timeoutMs, signal: outer }, late);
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
