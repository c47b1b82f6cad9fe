import { CodedError } from "@stratalog/base";
import { backoffMs } from "../connection/core/backoff.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { publicResult } from "../core/public-result.ts";
import { withPlace } from "../core/send-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Closable } from "../connection/shutdown.ts";
import { endAfter } from "../tracing/end-after.ts";
import { Tracer } from "../tracing/tracer.ts";
import { Precedence } from "./precedence.ts";
import { UPDATE_STREAMS_OPTIONS } from "./stream-options.ts";
import type {
  StreamTransaction,
  UpdateStreamsOptions,
  UpdateStreamsResult,
} from "./stream-transaction-types.ts";
import { TransactionDraft } from "./transaction-draft.ts";
import { endTransaction } from "./transaction-ending.ts";
import { ATTEMPTS, CONFLICT_BACKOFF } from "./update.ts";

type Work<Result> = (tx: StreamTransaction) => Result | PromiseLike<Result>;

/** Runs a client's calls of `updateStreams`, each until it is stored or refused. */
export class StreamTransactions implements Closable {
  readonly #cluster: Cluster;
  readonly #running = new Set<Promise<unknown>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async run<Result>(
    work: Work<Result>,
    given: UpdateStreamsOptions | undefined,
  ): Promise<UpdateStreamsResult<Result>> {
    const options = takeOptions(UPDATE_STREAMS_OPTIONS, given);
    if (typeof work !== "function") {
      const advice = "write log.updateStreams(async (tx) => { await tx.update(...) })";
      throw new CodedError("INVALID_REQUEST", `updateStreams needs a function: ${advice}`);
    }
    const span = Tracer.of(this.#cluster)?.start({ type: "transaction" });
    const precedence = new Precedence(this.#cluster, options.signal);
    const attempts = () =>
      this.#attempts(work, options, precedence).finally(() => precedence.release());
    const running = span ? endAfter(span, () => span.run(attempts)) : attempts();
    this.#running.add(running);
    return await running.finally(() => this.#running.delete(running));
  }

  idle(): Promise<unknown> {
    return Promise.allSettled(this.#running);
  }

  /** The calls that are still running fail when their streams close. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  async #attempts<Result>(
    work: Work<Result>,
    { attempts = ATTEMPTS, signal }: UpdateStreamsOptions,
    precedence: Precedence,
  ): Promise<UpdateStreamsResult<Result>> {
    const { scope, environment } = this.#cluster;
    let previous: CodedError | undefined;
    for (let attempt = 0; ;) {
      const draft = new TransactionDraft(this.#cluster, {
        mayUseCache: !previous,
        precedence,
        signal,
      });
      scope.check(signal);
      const returned = await scope.race(draft.collect(work), signal);
      const ending = await endTransaction(draft, signal);
      if ("written" in ending) {
        const { written, duplicate, seen, marks } = ending;
        const fields = {
          result: duplicate ? undefined : returned,
          written,
          duplicate,
          ...(marks && { marks }),
        };
        return (
          seen ? withPlace(fields, seen) : publicResult(fields)
        ) as UpdateStreamsResult<Result>;
      }
      // A stale cache must not use up one of the caller's attempts.
      if (!draft.hasUsedCache) attempt++;
      if (attempt >= attempts || isHopeless(previous, ending.conflict)) throw ending.conflict;
      previous = ending.conflict;
      if (attempt > 1) {
        await scope.sleep(backoffMs(CONFLICT_BACKOFF, attempt - 1, environment.random), signal);
      }
      await precedence.claim(ending.topic, ending.keys);
    }
  }
}

/** A condition that fails twice in a row does not come from a read, so further runs would not help. */
function isHopeless(previous: CodedError | undefined, { details }: CodedError): boolean {
  const isSame = (name: string): boolean => previous?.details[name] === details[name];
  if (previous === undefined || !isSame("key") || !isSame("expectedRevision")) return false;
  // An entity can return to "none", but never to a number.
  return typeof details["expectedRevision"] === "number" || isSame("actualRevision");
}
