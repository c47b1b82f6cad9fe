/** A topic of one cluster. */
interface TopicIdentity {
  readonly clusterId: string;
  readonly topicId: string;
}

/**
 * The settings by which the SDK recognizes a verified copy of a Stratalog topic. `endOffsets` are
 * the verified ends, by partition. Brokers store these texts, so their form must not change.
 */
export function copySettings(
  source: TopicIdentity,
  copy: TopicIdentity,
  endOffsets: readonly number[],
): Readonly<Record<string, string>> {
  const origins = [source, copy].map(({ clusterId, topicId }) => `${clusterId}/${topicId}`);
  return {
    "imported.from": [...origins, endOffsets.join(",")].join(" "),
    // A view would otherwise discard its snapshot, even if the topic has lost its first records.
    "restored.from": source.topicId,
  };
}
