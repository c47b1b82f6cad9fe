/**
 * The history that an offset belongs to, as "clusterId/topicId". Offsets are used again by a topic
 * that is recreated, which gets a new id, and by a cluster that is restored or recovered, which gets
 * one too. Snapshots and the JSON of results store this text, so its form must not change.
 */
export type Origin = string;

/** The origin of a topic's offsets. */
export function originOf(clusterId: string, topicId: string): Origin {
  return `${clusterId}/${topicId}`;
}
