/** A committed offset, or one to commit. In answers −1 means that nothing is committed. */
export interface GroupOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch?: number;
  /** How far compaction had come when the group began to read the partition. */
  readonly compactedTo?: number;
  readonly metadata: string;
  /**
   * With offset −1: the partition was added after the group began to read the topic, so the group
   * starts at its first record.
   */
  readonly fromFirst?: boolean;
  /** In answers: an open transaction may still change the offset. */
  readonly isPending?: boolean;
}
