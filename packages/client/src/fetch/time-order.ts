import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { isTemporary, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import { oneOf } from "../core/options/option-kind.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { Scope } from "../runtime/scope.ts";
import { DisorderWatch } from "./core/disorder-watch.ts";
import { FeedMerge } from "./core/feed-merge.ts";
import { disorderText } from "./disorder-text.ts";
import type { Feed } from "./feed.ts";

/** The values of `orderBy`. */
export const READ_ORDER = oneOf("partition", "time");

const WAIT_LOGGED_MS = 2_000;

interface Listener {
  wake(): void;
  fail(error: CodedError): void;
}

/**
 * Merges feeds by time. It asks the leaders for their ends when needed, and logs long waits and
 * timestamps that break the order.
 */
export class TimeOrder {
  readonly merge = new FeedMerge<Feed>();
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #listener: Listener;
  readonly #watch: DisorderWatch<Feed>;
  #isAsking = false;
  #waitsSinceMs: number | undefined;

  constructor(cluster: Cluster, scope: Scope, listener: Listener) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#listener = listener;
    this.#watch = new DisorderWatch(() => cluster.time.nowMs());
  }

  /** The feed whose next batch may be taken. */
  next(): Feed | undefined {
    const feed = this.merge.next();
    const { awaited } = this.merge;
    if (awaited === undefined) this.#waitsSinceMs = undefined;
    else this.#noteWait(awaited);
    if (awaited === "ends" && !this.#isAsking) {
      this.#askForEnds().catch((error: unknown) => this.#listener.fail(CodedError.from(error)));
    }
    // A single partition is read in offset order, so its timestamps do not matter.
    if (feed !== undefined && this.merge.feedCount > 1) this.#warnOfDisorder(feed);
    return feed;
  }

  #warnOfDisorder(chosen: Feed): void {
    const disorder = this.#watch.see(chosen);
    if (disorder === undefined) return;
    const { feed, offset } = disorder.batch;
    const fields = { topic: feed.topic, partition: feed.partition, offset };
    this.#cluster.environment.logger.warn(fields, disorderText(disorder));
  }

  /** No timeout may stand in for an answer, so this asks for as long as it takes. */
  async #askForEnds(): Promise<void> {
    this.#isAsking = true;
    const endRound = this.merge.beginRound();
    const at = "latest" as const;
    const queries = this.merge.feeds.map(({ topic, partition }) => ({ topic, partition, at }));
    while (this.#isAsking) {
      try {
        const ends = await listOffsets(this.#cluster, queries, this.#scope.signal);
        endRound(ends.map(({ offset }) => offset));
        this.#isAsking = false;
      } catch (error) {
        if (!isTemporary(error)) throw error;
        await this.#scope.sleep(OUTAGE_PAUSE_MS);
      }
    }
    this.#listener.wake();
  }

  #noteWait(awaited: Feed | "ends"): void {
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    const sinceMs = (this.#waitsSinceMs ??= nowMs);
    if (nowMs - sinceMs < WAIT_LOGGED_MS) return;
    const isDown = (each: Feed): boolean => each.state === "unrouted" || each.attempts > 0;
    const feed = awaited === "ends" ? this.merge.feeds.find(isDown) : awaited;
    const what = feed ? `${partitionName(feed)} can be read` : "every partition's leader answers";
    const text = `a reader in time order holds its records back until ${what}`;
    this.#cluster.waits.note(`time order, until ${what}`, text, sinceMs);
  }
}
