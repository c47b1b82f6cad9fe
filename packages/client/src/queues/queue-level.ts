// An earlier broker ignores the fields and headers that it does not know. So the client checks
// the cluster's feature level before it uses them.
import type { Cluster } from "../connection/cluster.ts";
import { needsLevel } from "../core/needs-level.ts";
import { callQueue, nameFields, requiredPart } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";

/** Brokers report the level from this one on, so it is the lowest that can be required. */
const FIRST_LEVEL = 4;

interface LevelNeed {
  /** The feature, as the error names it. */
  readonly what: string;
  readonly level?: number;
  readonly signal?: AbortSignal | undefined;
}

/** A feature level never falls, so one confirmation is enough for a client. */
const confirmed = new WeakMap<Cluster, number>();

/** Whether the cluster is already known to be at this feature level or above. */
export function hasQueueLevel(cluster: Cluster, level: number = FIRST_LEVEL): boolean {
  return (confirmed.get(cluster) ?? 0) >= level;
}

/**
 * Rejects with UNSUPPORTED_VERSION below the feature level. It asks about the queue, because
 * producers and workers may have no permission to describe the cluster.
 */
export async function requireQueueLevel(
  cluster: Cluster,
  name: QueueName,
  { what, level = FIRST_LEVEL, signal }: LevelNeed,
): Promise<void> {
  if (hasQueueLevel(cluster, level)) return;
  await findTopicAndLevel(cluster, name, signal);
  if (!hasQueueLevel(cluster, level)) throw needsLevel(level, what);
}

/** Returns a queue's topic, and notes the feature level so that later calls need not ask. */
export async function findTopicAndLevel(
  cluster: Cluster,
  name: QueueName,
  signal: AbortSignal | undefined,
): Promise<string> {
  const request = { ...nameFields(name), settingsOnly: true };
  const { queue, featureLevel } = await callQueue(cluster, "describeQueue", request, signal);
  if (!hasQueueLevel(cluster, featureLevel)) confirmed.set(cluster, featureLevel);
  return requiredPart(queue).topic;
}
