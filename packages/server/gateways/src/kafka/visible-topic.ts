import type { TopicId } from "@stratalog/base";
import type { KafkaCall } from "./handler.ts";

/** The name of the topic with this id; undefined when there is none or the caller may not see it. */
export function visibleTopicName(
  topicId: string,
  { services, principal }: KafkaCall,
): string | undefined {
  // The cast is safe: a malformed id finds no topic.
  const name = services.metadata.image.topics.get(topicId as TopicId)?.name;
  return services.access.allows(principal, "describeTopic", name) ? name : undefined;
}
