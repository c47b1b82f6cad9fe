import type { TopicConfigOverrides } from "@stratalog/metadata";

/** What a topic must be like for a change to go ahead. */
export interface TopicConditions {
  readonly topicId?: string;
  /** For a change of settings: the topic's own values, with "" for a setting that it has not set. */
  readonly expected?: TopicConfigOverrides;
}
