import type { BrokerId } from "@stratalog/base";
import { ALL_BROKERS, type MetadataImage, type TopicImage } from "@stratalog/metadata";

/** One replica that is copied from one broker to another. */
export interface Move {
  readonly topic: Pick<TopicImage, "config">;
  readonly partition: number;
  readonly source: BrokerId;
  readonly receiver: BrokerId;
}

/**
 * The rate that `kafka-reassign-partitions --throttle` allows a copy, in bytes a second; infinite
 * without one. As in Kafka, a broker's rate holds only for the replicas that their topic lists, so
 * a throttle that was forgotten does not slow the repair of others.
 */
export function throttleOf(image: MetadataImage, move: Move): number {
  const rateOn = (side: "leader" | "follower", broker: BrokerId): number => {
    const listed = move.topic.config[`${side}.replication.throttled.replicas`]?.split(",") ?? [];
    const names = ["*", `${move.partition}:${broker}`];
    if (!listed.some((entry) => names.includes(entry.trim()))) return Number.POSITIVE_INFINITY;
    const setOn = (name: string): string | undefined =>
      image.settings.broker.get(name)?.[`${side}.replication.throttled.rate`];
    return Number(setOn(String(broker)) ?? setOn(ALL_BROKERS) ?? Number.POSITIVE_INFINITY);
  };
  return Math.min(rateOn("leader", move.source), rateOn("follower", move.receiver));
}
