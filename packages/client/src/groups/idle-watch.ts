import { CodedError } from "@stratalog/base";
import { whyIdle } from "./core/idle-member.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";

/** The member to watch. */
export interface IdleWatchOptions {
  readonly groupId: string;
  readonly memberId: string;
  readonly settings: ConsumerSettings;
  readonly scope: Scope;
  readonly owned: () => readonly TopicPartition[];
}

/** Interval of the checks; doubles up to the maximum. */
const CHECK_MS = 1_000;
const CHECK_MS_MAX = 10_000;

/**
 * Logs why a group's member has no partitions of a topic: the topic is missing, or other members
 * own them. Sends no requests while it has partitions of all its topics. Ends with the scope.
 */
export async function watchIdleness(cluster: Cluster, options: IdleWatchOptions): Promise<void> {
  const { scope, settings, owned } = options;
  let idleCount = 0;
  for (let pauseMs = CHECK_MS; ; pauseMs = Math.min(2 * pauseMs, CHECK_MS_MAX)) {
    try {
      const checkedMs = cluster.environment.clock.monotonicMs();
      await scope.sleep(pauseMs);
      const topics = new Set(owned().map(({ topic }) => topic));
      // `refresh` logs topics that do not exist, or are being restored.
      const missing = settings.topics.filter((topic) => !topics.has(topic));
      if (missing.length > 0) await cluster.refresh(missing, scope.signal);
      const isExplained = missing.some((topic) => cluster.cache.topic(topic)?.isRestoring ?? true);
      idleCount = topics.size === 0 && !isExplained ? idleCount + 1 : 0;
      // Most waits are over by the second check, and then cost the coordinator nothing.
      if (idleCount > 1) await explain(cluster, options, idleCount === 2 ? checkedMs : undefined);
    } catch (error) {
      if (scope.isClosed) return;
      // The call itself logs brokers that do not answer.
      cluster.environment.logger.debug({ error: CodedError.from(error).message }, "idle member");
    }
  }
}

async function explain(
  cluster: Cluster,
  options: IdleWatchOptions,
  sinceMs: number | undefined,
): Promise<void> {
  const { groupId, memberId, scope } = options;
  const group = await callCoordinator(cluster, groupId, {
    method: "describeGroup",
    request: { groupId, brief: true },
    signal: scope.signal,
  });
  if (options.owned().length > 0) return;
  const { isWait, text } = whyIdle(group, memberId);
  const what = `group ${groupId} has no partitions for this member: ${text}`;
  if (isWait) cluster.waits.note(`group ${groupId}`, what, sinceMs);
  else cluster.waits.noteStandby(`standby in ${groupId}`, what, sinceMs);
}
