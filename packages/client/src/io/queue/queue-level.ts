// A broker before 0.4.0 ignores the fields and headers that it does not know. So the client checks
// the cluster's feature level before it uses them.
import type { Cluster } from "../cluster.ts";
import { callQueue, nameFields, needsLevel4, requiredPart } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";

const LEVEL = 4;

/** A feature level never falls, so one confirmation is enough for a client. */
const confirmed = new WeakSet<Cluster>();

/** Whether the cluster is already known to be at feature level 4. */
export function hasQueueLevel(cluster: Cluster): boolean {
  return confirmed.has(cluster);
}

/**
 * Rejects with UNSUPPORTED_VERSION below feature level 4. It asks about the queue, because
 * producers and workers may have no permission to describe the cluster.
 */
export async function requireQueueLevel(
  cluster: Cluster,
  name: QueueName,
  { what, signal }: { readonly what: string; readonly signal?: AbortSignal | undefined },
): Promise<void> {
  if (hasQueueLevel(cluster)) return;
  await findTopicAndLevel(cluster, name, signal);
  if (!hasQueueLevel(cluster)) throw needsLevel4(what);
}

/** Returns a queue's topic, and notes the feature level so that later calls need not ask. */
export async function findTopicAndLevel(
  cluster: Cluster,
  name: QueueName,
  signal: AbortSignal | undefined,
): Promise<string> {
  const request = { ...nameFields(name), settingsOnly: true };
  const { queue, featureLevel } = await callQueue(cluster, "describeQueue", request, signal);
  if (featureLevel >= LEVEL) confirmed.add(cluster);
  return requiredPart(queue).topic;
}
