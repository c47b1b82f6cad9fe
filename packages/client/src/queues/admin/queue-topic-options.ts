// The options of `createQueue` that are settings of the queue's topic.
import { CodedError } from "@stratalog/base";
import type { TopicDescription } from "../../admin/admin-types.ts";
import { type ComparedSetting, warnOfDifferences } from "../../admin/setting-warnings.ts";
import { alterConfig, askForTopic } from "../../admin/topic-changes.ts";
import { windowMsOf } from "../../admin/topic-settings.ts";
import type { Cluster } from "../../connection/cluster.ts";
import type { NewQueue } from "../queue-types.ts";
import { ownPermissions } from "../../admin/own-permissions.ts";

const WINDOW = "message.id.window.ms";

/**
 * Protects the topic of a new queue, and turns deduplication on if the broker has not. That happens
 * when the topic existed. Other writers may rely on a window that is already set, so that stays.
 */
export async function applyTopicOptions(
  cluster: Cluster,
  wanted: NewQueue,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const windowMs = windowMsOf(wanted.deduplication) ?? 0;
  const missing = new Map<string, readonly [name: string, value: string]>();
  if (windowMs > 0) missing.set("deduplication", [WINDOW, String(windowMs)]);
  if (wanted.deletionProtection === true)
    missing.set("deletionProtection", ["deletion.protection", "true"]);
  if (missing.size === 0) return;
  try {
    // Brokers hear of a new topic with a delay.
    await cluster.topic(name, signal);
    const topic = await askForTopic(cluster, name, signal);
    if (windowMsOfTopic(topic) > 0) {
      missing.delete("deduplication");
      const compared = [compareDeduplication(wanted, topic)];
      warnOfDifferences(cluster.environment.logger, { kind: "topic", name }, compared);
    }
    const set = Object.fromEntries(missing.values());
    if (missing.size > 0) await alterConfig(cluster, name, { set }, { signal });
  } catch (cause) {
    if (!CodedError.is(cause) || signal?.aborted === true) throw cause;
    const options = [...missing.keys()].join(" and ");
    const settings = [...missing.values()].map(([setting]) => setting).join(" and ");
    const message =
      `queue ${wanted.name} was created, but ${options} may still be off; set ${settings} on ` +
      `topic ${name}: ${cause.message}`;
    throw new CodedError(cause.code, message, { cause });
  }
}

/** The dry run of `applyTopicOptions`: throws if the user may not change the topic as needed. */
export async function checkTopicOptions(
  cluster: Cluster,
  wanted: NewQueue,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const needsProtection = wanted.deletionProtection === true;
  if (!needsProtection && (windowMsOf(wanted.deduplication) ?? 0) === 0) return;
  const permissions = await ownPermissions(cluster, signal);
  if (permissions.allows("alterTopic", name)) return;
  // This user could not have created the topic, so it exists.
  if (needsProtection || windowMsOfTopic(await askForTopic(cluster, name, signal)) === 0) {
    permissions.demand("alterTopic", name);
  }
}

/** The deduplication that was asked for, beside that of the topic. `true` accepts any window. */
export function compareDeduplication(
  { deduplication }: NewQueue,
  topic: TopicDescription | undefined,
): ComparedSetting {
  return typeof deduplication === "object"
    ? ["deduplication.windowMs", windowMsOf(deduplication), topic && windowMsOfTopic(topic)]
    : ["deduplication", deduplication, topic && windowMsOfTopic(topic) > 0];
}

function windowMsOfTopic({ config }: TopicDescription): number {
  return Number(config.find(({ name }) => name === WINDOW)?.value ?? 0);
}
