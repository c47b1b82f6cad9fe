/** Settings that only Kafka's clients know. */
export interface KafkaSettings {
  /** Whether a topic is created when a client asks for it by name. */
  readonly autoCreateTopics: boolean;
  /** Whether kafkajs is sent to the follower in its rack, like other clients. */
  readonly redirectsKafkajs: boolean;
}
