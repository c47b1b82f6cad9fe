import { CodedError } from "@stratalog/base";
import { askForTopic, createTopic } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { STATE_BYTES_MAX } from "./state-records.ts";

const DAY_MS = 86_400_000;
/** A deleted state leaves the disks within a day, and the tombstone with its key a day later. */
const CONFIG = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": `${DAY_MS}`,
  "delete.retention.ms": `${DAY_MS}`,
  "max.message.bytes": `${2 * STATE_BYTES_MAX}`,
  "message.timestamp.type": "CreateTime",
};

/** The topic of the states as a partition's load needs it. */
interface WantedTopic {
  readonly name: string;
  readonly partitions: number;
  readonly mayCreate: () => Promise<boolean>;
}

/** Creates the topic of the states, unless another member or partition has been faster. */
export async function createStatesTopic(
  cluster: Cluster,
  { name, partitions }: Omit<WantedTopic, "mayCreate">,
  signal: AbortSignal,
): Promise<void> {
  try {
    await createTopic(cluster, { name, partitions, config: CONFIG }, { signal });
  } catch (error) {
    if (CodedError.from(error).code !== "TOPIC_ALREADY_EXISTS") throw error;
  }
}

/** Finds the topic of the states, or creates it. Undefined if it is missing and must not be created. */
export function openStatesTopic(
  cluster: Cluster,
  wanted: WantedTopic,
  signal: AbortSignal,
): Promise<KnownTopic | undefined> {
  return cluster.waits.whileCreating(wanted.name, () => findOrCreate(cluster, wanted, signal));
}

async function findOrCreate(
  cluster: Cluster,
  wanted: WantedTopic,
  signal: AbortSignal,
): Promise<KnownTopic | undefined> {
  const { name, mayCreate } = wanted;
  await cluster.refresh([name], signal);
  const isLost = cluster.cache.topic(name) === undefined && !(await mayCreate());
  if (cluster.cache.topic(name) === undefined && !isLost) {
    await createStatesTopic(cluster, wanted, signal);
  }
  try {
    const known = await wholeTopic(cluster, name, signal);
    const { config } = await askForTopic(cluster, name, signal);
    const policy = config.find((entry) => entry.name === "cleanup.policy")?.value;
    // Only a first run asks for the policy. Later ones fail if states are really gone.
    if (known.keyIndex === "off" && (policy === "compact" || !(await mayCreate()))) return known;
  } catch (error) {
    if (isLost && CodedError.from(error).code === "UNKNOWN_TOPIC_OR_PARTITION") return undefined;
    throw error;
  }
  const message =
    `topic ${name} cannot keep states: it needs cleanup.policy=compact and no key index. ` +
    "Name a topic that does not exist, which transform then creates";
  throw new CodedError("INVALID_CONFIG", message, { details: { topic: name } });
}
