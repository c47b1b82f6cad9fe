import { CodedError, Semaphore } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import type { Cluster } from "../connection/cluster.ts";
import type { Outcome } from "../connection/retry-until.ts";

/** One client's requests for long pages at one broker. */
interface Queue {
  readonly semaphore: Semaphore;
  answeredMs: number;
}

interface Page {
  readonly topic: string;
  readonly key: Uint8Array;
  readonly signal: AbortSignal | undefined;
}

/** A broker works on about this many at a time, so further ones would only use up their timeouts. */
const PAGES_IN_FLIGHT_MAX = 4;

const queues = new WeakMap<Cluster, Map<number, Queue>>();

/**
 * Calls `ask` when a long page gets a slot at its leader. `excusedMs` is the part of the wait
 * during which that broker kept answering, and does not count against a timeout. The rest does, so
 * that a silent broker ends all waits.
 */
export function askInTurn<T>(
  cluster: Cluster,
  page: Page,
  ask: (excusedMs: number) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const brokerId = leaderOf(cluster, page);
  if (brokerId === undefined) return ask(0);
  const { topic, signal } = page;
  const { clock } = cluster.environment;
  const queue = queueAt(cluster, brokerId);
  const queuedMs = clock.monotonicMs();
  const asked = queue.semaphore.run(async (): Promise<Outcome<T>> => {
    cluster.scope.check(signal);
    if (leaderOf(cluster, page) !== brokerId) {
      // A wait for a new leader must not hold up this broker's other partitions.
      const message = `the leader of a partition of ${topic} has changed`;
      return { ok: false, error: new CodedError("NOT_LEADER", message, { details: { topic } }) };
    }
    const outcome = await ask(Math.max(0, queue.answeredMs - queuedMs));
    if (outcome.ok) queue.answeredMs = clock.monotonicMs();
    return outcome;
  });
  return cluster.scope.race(asked, signal);
}

function leaderOf({ cache }: Cluster, { topic, key }: Page): number | undefined {
  const leaders = cache.topic(topic)?.leaders ?? [];
  return leaders.length === 0 ? undefined : leaders[partitionOfKey(key, leaders.length)]?.brokerId;
}

function queueAt(cluster: Cluster, brokerId: number): Queue {
  const byBroker = queues.getOrInsert(cluster, new Map());
  return byBroker.getOrInsertComputed(brokerId, () => ({
    semaphore: new Semaphore(PAGES_IN_FLIGHT_MAX),
    answeredMs: -Infinity,
  }));
}
