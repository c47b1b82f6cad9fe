import { CodedError, mapConcurrently } from "@stratalog/base";
import type { Admin, TopicDescription } from "@stratalog/client";
import { LEVEL } from "@stratalog/metadata";

const LIMITS = ["retention.ms", "retention.bytes"];

/**
 * Warns that the next feature level lets retention delete records that earlier releases have kept.
 * Returns no lines for a cluster that has that level.
 */
export async function retentionNotice(
  admin: Pick<Admin, "listTopics" | "describeTopic">,
  featureLevel: number,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (featureLevel >= LEVEL.closingSegments) return [];
  const change =
    `from level ${LEVEL.closingSegments} on, retention also deletes a partition's newest ` +
    "records, which earlier releases keep";
  try {
    const topics = await admin.listTopics({ signal });
    const described = await mapConcurrently(topics, { concurrency: 8 }, ({ name }) =>
      admin.describeTopic(name, { signal }).then(retentionLines, unlessDeleted),
    );
    const lines = described.flat();
    if (lines.length === 0) return [`${change}; no topic that you may describe has a retention`];
    return [
      `warning: ${change}. Of the topics that you may describe, these have a retention:`,
      ...lines,
    ];
  } catch (error) {
    // The command's own work is done, and must not be reported as a failure.
    if (signal.aborted) throw error;
    return [
      `warning: ${change}. The topics could not be listed: ${CodedError.from(error).message}`,
    ];
  }
}

function retentionLines({ name, config }: TopicDescription): readonly string[] {
  const policy = config.find((setting) => setting.name === "cleanup.policy")?.value ?? "delete";
  const limits = config
    .filter((setting) => LIMITS.includes(setting.name) && Number(setting.value) >= 0)
    .map(
      (it) => `${it.name}=${it.value}${it.source === "default" ? " (the brokers' default)" : ""}`,
    );
  return policy.includes("delete") && limits.length > 0 ? [`  ${name}: ${limits.join(", ")}`] : [];
}

function unlessDeleted(error: unknown): readonly string[] {
  if (CodedError.from(error).code === "UNKNOWN_TOPIC_OR_PARTITION") return [];
  throw error;
}
