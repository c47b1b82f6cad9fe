import { CodedError, SUBCODE } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { partitionName } from "../core/topic-partition.ts";
import { CallContext } from "../groups/call-context.ts";
import { runSettings } from "../groups/run-options.ts";
import { type RetryPolicy, retryDelayMs } from "../handlers/core/retry-policy.ts";
import { FailureLog } from "../handlers/failure-log.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import type { Scope } from "../runtime/scope.ts";
import { endAfter } from "../tracing/end-after.ts";
import { Tracer } from "../tracing/tracer.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { positionError, transactionError } from "./projection-errors.ts";

/** Moves a stored position from one offset to another, with all the records between the two. */
export interface Step<Key, Value> {
  readonly key: PositionKey;
  readonly origin: string;
  readonly from: number;
  readonly end: number;
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** Aborts when the partition is gone. */
  readonly signal: AbortSignal;
}

const TIMEOUT_MS = 60_000;
/** OpenTelemetry drops further links by default. */
const LINKS_MAX = 128;

/** Runs a projection's transactions with their time limit and span, and judges their failures. */
export class StoreTransactions<Key, Value> {
  /** Why the last attempt at the current step has failed. */
  error: Error | undefined;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #retry: RetryPolicy;
  readonly #failures: FailureLog<{ readonly name: string; readonly attempt: number }>;
  /** Isolating only `apply` would cut it off from a transaction in the store's AsyncLocalStorage. */
  readonly #isolated = isolateCalls((call: () => Promise<number | CodedError>) => call());

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    const { group, retry } = options;
    this.#cluster = cluster;
    this.#scope = scope;
    this.#options = options;
    const attempts = retry?.attempts ?? Number.POSITIVE_INFINITY;
    this.#retry = runSettings({ retry: { ...retry, attempts } }, "after").retry;
    const wording = { fields: { group }, items: `transactions of projection ${group}` };
    this.#failures = new FailureLog({ ...wording, describe: (item) => item }, cluster.environment);
    scope.onClose(() => this.#failures.close());
  }

  /** Resolves with the offset that is stored afterwards, or with why the position is unusable. */
  attempt(step: Step<Key, Value>, attempt: number): Promise<number | CodedError> {
    return this.#isolated(() => {
      const { key, records } = step;
      const run = (): Promise<number | CodedError> => this.#advance(step, attempt);
      const span =
        records[0] &&
        Tracer.of(this.#cluster)?.start({
          type: "process",
          topic: key.topic,
          group: key.group,
          attempt,
          recordCount: records.length,
          parent: records.length === 1 ? records[0] : undefined,
          links: records.slice(0, LINKS_MAX),
        });
      return span === undefined ? run() : endAfter(span, () => span.run(run));
    });
  }

  /** Reports a failed attempt, and returns the delay before the next. Throws if there is none. */
  onFailed({ key, records }: Step<Key, Value>, attempt: number, error: unknown): number {
    const [first, last] = [records[0], records.at(-1)];
    const range = first && last && { firstOffset: first.position, lastOffset: last.position };
    const what = range
      ? `applying offsets ${range.firstOffset} to ${range.lastOffset}`
      : "checking the stored position";
    const name = `${what} of ${partitionName(key)}`;
    this.error = transactionError(name, { ...key, ...range }, error);
    const delayMs = retryDelayMs(this.#retry, { attempt, error }, this.#cluster.environment.random);
    if (delayMs === undefined) throw this.error;
    this.#failures.note(
      { ...key, ...range, name: `projection ${key.group}: ${name}`, attempt },
      "has failed",
      error,
    );
    return delayMs;
  }

  async #advance(step: Step<Key, Value>, attempt: number): Promise<number | CodedError> {
    const { key, origin, records } = step;
    const { store, timeoutMs = TIMEOUT_MS } = this.#options;
    const context = new CallContext(attempt, step.signal);
    const { signal } = context;
    let outcome: number | CodedError | undefined;
    const work = async (tx: unknown, found?: StoredPosition): Promise<StoredPosition> => {
      signal.throwIfAborted();
      const stored = found ?? { offset: 0n, origin };
      outcome = positionError(key, stored, origin);
      if (outcome !== undefined) return stored;
      // The offsets differ after a lost answer, another member's write or a database's failover.
      const isNext = Number(stored.offset) === step.from;
      if (isNext && records.length > 0) await this.#options.apply([...records], tx, context);
      // `apply` may have reacted to its signal by returning early.
      signal.throwIfAborted();
      outcome = isNext ? step.end : Number(stored.offset);
      return { offset: BigInt(outcome), origin };
    };
    try {
      const advanced = store.advance(key, work, { signal, timeoutMs });
      await this.#scope.within(advanced, { timeoutMs, signal: step.signal }, () => {
        const message = `the transaction did not finish within timeoutMs, ${timeoutMs} ms`;
        const details = { subcode: SUBCODE.handlerTimedOut, timeoutMs };
        return new CodedError("REQUEST_TIMED_OUT", message, { details });
      });
    } catch (error) {
      context.abort(CodedError.from(error));
      throw error;
    }
    context.end();
    return (
      outcome ??
      new CodedError("INVALID_CONFIG", "store.advance must await work, and reject if work does")
    );
  }
}
