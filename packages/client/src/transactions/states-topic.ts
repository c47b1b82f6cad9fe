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

/** Finds the topic of the states, or creates it. Undefined if it is missing and must not be created. */
export async function openStatesTopic(
  cluster: Cluster,
  wanted: {
    readonly name: string;
    readonly partitions: number;
    readonly mayCreate: () => Promise<boolean>;
  },
  signal: AbortSignal,
): Promise<KnownTopic | undefined> {
  const { name, partitions, mayCreate } = wanted;
  await cluster.refresh([name], signal);
  const isLost = cluster.cache.topic(name) === undefined && !(await mayCreate());
  if (cluster.cache.topic(name) === undefined && !isLost) {
    await createTopic(cluster, { name, partitions, config: CONFIG }, { signal }).catch(
      (error: unknown) => {
        if (CodedError.from(error).code !== "TOPIC_ALREADY_EXISTS") throw error;
      },
    );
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
