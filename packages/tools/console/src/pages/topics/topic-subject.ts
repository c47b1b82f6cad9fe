import { CodedError } from "@stratalog/base";
import type { TopicDescription } from "@stratalog/protocol";
import { loadTopic } from "../../data/cluster.ts";
import { type Subject, useSubject } from "../../components/dialog.tsx";

/** The topic for which a dialog was opened. A later topic of its name does not take its place. */
export function useTopicSubject(
  opened: TopicDescription,
  basisOf?: (topic: TopicDescription) => unknown,
): Subject<TopicDescription> {
  const load = async (): Promise<TopicDescription> => {
    const topic = await loadTopic(opened.name);
    if (topic.topicId === opened.topicId) return topic;
    throw new CodedError("STATE_CHANGED", `topic ${opened.name} was deleted and created again`);
  };
  return useSubject(opened, load, basisOf);
}
