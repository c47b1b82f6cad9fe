import { CodedError, type ErrorCode } from "@stratalog/base";
import {
  hasCleanupPolicy,
  MOVED_KEYS_LEVEL,
  resolveTopicConfig,
  topicByName,
  type TopicConfigOverrides,
  wantsKeyIndex,
} from "@stratalog/metadata";
import { ANSWER_SHARE, type Call } from "../call.ts";
import { groupsWithStates, groupText, type StatesSources } from "./groups-with-states.ts";

/** What a change of a topic's settings would do to the states of a transform; undefined if nothing. */
export function harmToStates(
  before: TopicConfigOverrides,
  after: TopicConfigOverrides,
): string | undefined {
  if (wantsKeyIndex(after) && !wantsKeyIndex(before))
    return "a key index would refuse their changes";
  if (!hasCleanupPolicy(after, "compact")) return "they need cleanup.policy=compact";
  const [was, is] = [resolveTopicConfig(before), resolveTopicConfig(after)];
  const isShorter = (["retentionMs", "retentionBytes"] as const).some(
    (name) => limitOf(is[name]) < limitOf(was[name]),
  );
  return isShorter ? "a retention would delete some of them" : undefined;
}

/** Rejects if a group stores its states in a topic. Such a topic is compacted and has no key index. */
export async function checkStatesKept(
  sources: StatesSources,
  refusal: { readonly name: string; readonly code: ErrorCode; readonly harm: string },
  { principal, timeoutMs }: Call,
): Promise<void> {
  const { access, metadata, clock } = sources;
  const { name, code, harm } = refusal;
  const topic = topicByName(metadata.image, name);
  if (topic === undefined || metadata.image.featureLevel < MOVED_KEYS_LEVEL) return;
  if (!hasCleanupPolicy(topic.config, "compact") || wantsKeyIndex(topic.config)) return;
  const deadlineMs = clock.monotonicMs() + timeoutMs * ANSWER_SHARE;
  const groups = await groupsWithStates(sources, topic, { deadlineMs, isStore: true });
  if (groups.length === 0) return;
  const message =
    `${groupText(access, principal, groups)} keeps its states in topic ${name}, and ${harm}. ` +
    "If its transform no longer runs, delete the group first";
  throw new CodedError(code, message, { details: { topic: name } });
}

/** Kafka's tools write the largest number for "no limit". */
function limitOf(setting: number): number {
  return setting < 0 ? Number.MAX_SAFE_INTEGER : setting;
}
