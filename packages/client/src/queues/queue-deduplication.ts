// The option `deduplication` of `createQueue`, which is a setting of the queue's topic.
import { CodedError } from "@stratalog/base";
import type { TopicDescription } from "../admin/admin-types.ts";
import { type ComparedSetting, warnOfDifferences } from "../admin/setting-warnings.ts";
import { alterConfig, askForTopic } from "../admin/topic-changes.ts";
import { windowMsOf } from "../admin/topic-settings.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { NewQueue } from "./queue-types.ts";

const WINDOW = "message.id.window.ms";

/**
 * Turns deduplication on for the topic of a new queue, if the broker has not. That happens when the
 * topic existed, or the broker is older than 0.5.0. Other writers may rely on a window that is
 * already set, so that one stays.
 */
export async function applyDeduplication(
  cluster: Cluster,
  wanted: NewQueue,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const windowMs = windowMsOf(wanted.deduplication) ?? 0;
  if (windowMs === 0) return;
  try {
    // Brokers hear of a new topic with a delay.
    await cluster.topic(name, signal);
    const topic = await askForTopic(cluster, name, signal);
    if (windowMsOfTopic(topic) === 0) {
      await alterConfig(cluster, name, { set: { [WINDOW]: String(windowMs) } }, { signal });
    } else {
      const compared = [compareDeduplication(wanted, topic)];
      warnOfDifferences(cluster.environment.logger, { kind: "topic", name }, compared);
    }
  } catch (cause) {
    if (!CodedError.is(cause) || signal?.aborted === true) throw cause;
    const message =
      `queue ${wanted.name} was created, but deduplication may still be off; set ${WINDOW} on ` +
      `topic ${name}: ${cause.message}`;
    throw new CodedError(cause.code, message, { cause });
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
