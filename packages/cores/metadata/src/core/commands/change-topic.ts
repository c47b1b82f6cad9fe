import { type Refusal, refuse } from "@stratalog/base";
import type { MetadataImage, TopicImage } from "../image.ts";
import { topicByName } from "../image.ts";
import { isResultsTopic } from "../results-topic.ts";

/** Finds a topic, internal or not. */
export function namedTopic(image: MetadataImage, name: string): TopicImage | Refusal {
  // No valid name is longer than 249 characters.
  const shown = JSON.stringify(name.slice(0, 249));
  return (
    topicByName(image, name) ?? refuse("UNKNOWN_TOPIC_OR_PARTITION", `there is no topic ${shown}`)
  );
}

/** Refuses a command that was meant for an earlier topic of the same name. */
export function refuseOtherTopic(
  { name, topicId }: TopicImage,
  meantId: string | undefined,
): Refusal | undefined {
  if (meantId === undefined || meantId === topicId) return undefined;
  const message = `topic ${name} has another id now: ${topicId}. It was deleted and created again`;
  return refuse("UNKNOWN_TOPIC_OR_PARTITION", message, { topic: name, topicId });
}

/** Finds the topic that a command changes. Users cannot change internal topics. */
export function changeableTopic(
  image: MetadataImage,
  name: string,
  meantId?: string,
): TopicImage | Refusal {
  const topic = namedTopic(image, name);
  if ("code" in topic) return topic;
  if (topic.kind !== "clients" || isResultsTopic(name)) {
    return refuse("INVALID_TOPIC", `topic ${name} is internal and cannot be changed`);
  }
  return refuseOtherTopic(topic, meantId) ?? topic;
}
