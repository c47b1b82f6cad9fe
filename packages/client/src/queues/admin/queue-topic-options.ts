// The options of `createQueue` that are settings of the queue's topic.
import { CodedError } from "@stratalog/base";
import type { TakenChange } from "../../admin/admin-call.ts";
import type { TopicDescription } from "../../admin/admin-types.ts";
import {
  checkDifferences,
  compareTopic,
  type FoundTopic,
  settingOf,
  wasChanged,
} from "../../admin/existing-settings.ts";
import { alterConfig, askForTopic } from "../../admin/topic-changes.ts";
import { windowMsOf } from "../../admin/topic-settings.ts";
import type { Cluster } from "../../connection/cluster.ts";
import type { NewQueue } from "../queue-types.ts";

const WINDOW = "message.id.window.ms";

/** Whether a call asks for a setting of the queue's topic. */
export function hasTopicOptions({ deduplication, deletionProtection }: NewQueue): boolean {
  return (windowMsOf(deduplication) ?? 0) > 0 || deletionProtection === true;
}

/** Whether a call asks for a protection that the topic has never had. An operator may lift one. */
export function awaitsProtection({ deletionProtection }: NewQueue, found: FoundTopic): boolean {
  if (deletionProtection !== true) return false;
  return !compareTopic({ name: found.topic.name, deletionProtection }, found).some(wasChanged);
}

/**
 * Checks that an existing topic can get the options of a new queue, and turns deduplication on.
 * That comes first, or another instance could find the queue without it, and fail to start.
 */
export async function prepareExistingTopic(
  cluster: Cluster,
  wanted: NewQueue,
  found: FoundTopic,
  { signal, isDryRun }: Pick<TakenChange<unknown>, "signal" | "isDryRun">,
): Promise<void> {
  const { topic } = found;
  // Other writers may rely on a window that is already set, so that stays.
  if (settingOf(topic, WINDOW) !== "0") {
    const compared = compareTopic({ name: topic.name, deduplication: wanted.deduplication }, found);
    checkDifferences(cluster.environment.logger, `topic ${topic.name}`, compared);
  }
  const set = missingSettings(wanted, topic);
  if (Object.keys(set).length === 0) return;
  await alterConfig(cluster, topic.name, { set }, { signal, dryRun: true });
  const windowMs = set[WINDOW];
  if (isDryRun || windowMs === undefined) return;
  await alterConfig(cluster, topic.name, { set: { [WINDOW]: windowMs } }, { signal });
}

/**
 * Sets what the topic of a queue still lacks. The protection comes after the queue, because it
 * would refuse `removeDone`.
 */
export async function completeTopic(
  cluster: Cluster,
  wanted: NewQueue,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (!hasTopicOptions(wanted)) return;
  try {
    // Brokers hear of a new topic with a delay.
    await cluster.topic(name, signal);
    const set = missingSettings(wanted, await askForTopic(cluster, name, signal));
    if (Object.keys(set).length > 0) await alterConfig(cluster, name, { set }, { signal });
  } catch (cause) {
    if (!CodedError.is(cause) || signal?.aborted === true) throw cause;
    const settings = Object.keys(missingSettings(wanted)).join(" and ");
    const message = `queue ${wanted.name} exists, but topic ${name} may still lack ${settings}: ${cause.message}`;
    throw new CodedError(cause.code, message, { cause });
  }
}

/** Without a topic, all settings that the call asks for. */
function missingSettings(wanted: NewQueue, topic?: TopicDescription): Record<string, string> {
  const isOff = (name: string): boolean =>
    topic === undefined || ["0", "false"].includes(settingOf(topic, name));
  const windowMs = windowMsOf(wanted.deduplication) ?? 0;
  const needsProtection = wanted.deletionProtection === true && isOff("deletion.protection");
  return {
    ...(windowMs > 0 && isOff(WINDOW) && { [WINDOW]: String(windowMs) }),
    ...(needsProtection && { "deletion.protection": "true" }),
  };
}
