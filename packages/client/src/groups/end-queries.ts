import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { isTemporary, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Scope } from "../runtime/scope.ts";

/** A question for the end of a partition. */
export interface EndQuery extends TopicPartition {
  /** Called just before the request. Its result gets the end, or undefined after an outage. */
  readonly begin: () => (end: number | undefined) => void;
}

/** What the queries need of their run. */
export interface EndQueriesOptions {
  readonly cluster: Cluster;
  readonly scope: Scope;
  /** Ends all queries. */
  readonly signal: AbortSignal;
  /** Called after the queries of one request have got their answers. */
  readonly onAnswers: () => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Asks leaders where their partitions end. Each leader has one request at a time, which all waiting
 * queries share. So the cost does not grow with the partitions, and a broker that is down delays
 * only its own.
 */
export class EndQueries {
  readonly #options: EndQueriesOptions;
  /** The queries for the next request, by the id of each leader that is being asked. */
  readonly #waiting = new Map<number | undefined, EndQuery[]>();

  constructor(options: EndQueriesOptions) {
    this.#options = options;
  }

  add(query: EndQuery): void {
    const { cluster, scope, signal, onFailure } = this.#options;
    const brokerId = cluster.cache.leader(query.topic, query.partition)?.brokerId;
    const isAsking = this.#waiting.has(brokerId);
    const waiting = this.#waiting.getOrInsert(brokerId, []);
    waiting.push(query);
    if (isAsking) return;
    this.#askAll(brokerId, waiting).catch((error: unknown) => {
      if (!signal.aborted && !scope.isClosed) onFailure(error);
    });
  }

  async #askAll(brokerId: number | undefined, waiting: EndQuery[]): Promise<void> {
    const { cluster, onAnswers } = this.#options;
    while (waiting.length > 0) {
      // One message from a broker brings the batches of many partitions.
      await new Promise<void>((resolve) => cluster.environment.timers.endOfTurn(resolve));
      const queries = waiting.splice(0);
      const receivers = queries.map(({ begin }) => begin());
      const ends = await this.#endsOf(queries);
      for (const [index, receive] of receivers.entries()) receive(ends[index]);
      onAnswers();
    }
    this.#waiting.delete(brokerId);
  }

  /** Has no ends after a failure that waiting can cure. */
  async #endsOf(queries: readonly EndQuery[]): Promise<readonly number[]> {
    const { cluster, scope, signal } = this.#options;
    const at = "latest" as const;
    const lookUps = queries.map(({ topic, partition }) => ({ topic, partition, at }));
    try {
      return (await listOffsets(cluster, lookUps, signal)).map(({ offset }) => offset);
    } catch (error) {
      if (!isTemporary(error)) throw error;
      await scope.sleep(OUTAGE_PAUSE_MS, signal);
      return [];
    }
  }
}
