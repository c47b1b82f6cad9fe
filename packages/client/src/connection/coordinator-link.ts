import { CodedError } from "@stratalog/base";
import { LEADER_BACKOFF } from "./core/backoff.ts";
import type { CallLimits, Connection } from "../ports/transport.ts";
import type { Cluster } from "./cluster.ts";
import type { Coordinator } from "./group-calls.ts";
import { answerTimeoutMs, retryUntil } from "./retry-until.ts";

/** The bounds of a call with its repeats. */
export interface LinkLimits {
  readonly leftMs: () => number;
  readonly signal: AbortSignal | undefined;
}

/** A coordinator may learn of a new topic this much later than the client. */
const UNKNOWN_TOPIC_MS = 5_000;

/** Calls one coordinator, which it looks up again only after a failure. */
export class CoordinatorLink {
  readonly #cluster: Cluster;
  readonly #find: (limits: CallLimits) => Promise<Coordinator>;
  #known: Coordinator | undefined;

  constructor(cluster: Cluster, find: (limits: CallLimits) => Promise<Coordinator>) {
    this.#cluster = cluster;
    this.#find = find;
  }

  /** Repeats `ask`, which must be safe to repeat, while it fails with a retriable error. */
  async call<T>(
    { leftMs, signal }: LinkLimits,
    ask: (connection: Connection, limits: CallLimits) => Promise<T>,
  ): Promise<T> {
    const cluster = this.#cluster;
    const topicLeftMs = cluster.timeLeft(UNKNOWN_TOPIC_MS);
    let silenceCount = 0;
    let reason: CodedError | undefined;
    return await retryUntil(cluster, { backoff: LEADER_BACKOFF, leftMs, signal }, async () => {
      let asked = this.#known;
      try {
        asked ??= await this.#find({ timeoutMs: Math.max(1, leftMs()), signal });
        this.#known = asked;
        const timeoutMs = answerTimeoutMs(silenceCount + 1, leftMs());
        const limits = { timeoutMs, totalMs: leftMs(), signal };
        return { ok: true, value: await ask(asked.connection, limits) };
      } catch (thrown) {
        const error = CodedError.from(thrown);
        const isMissing = error.code === "UNKNOWN_TOPIC_OR_PARTITION" && topicLeftMs() <= 0;
        // Calls that are always aborted before their timeout must leave a frozen broker too.
        if (error.code === "ABORTED") this.#known = undefined;
        if (!error.retriable || isMissing) throw error;
        this.#known = undefined;
        if (error.code === "REQUEST_TIMED_OUT" && asked !== undefined) {
          silenceCount++;
          cluster.suspect(asked.brokerId);
        }
        // An attempt that the deadline has cut short says less than the one before it.
        if (reason === undefined || leftMs() > 0) reason = error;
        return { ok: false, error: reason };
      }
    });
  }
}
