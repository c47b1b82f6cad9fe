import type { BrokerId } from "@stratalog/base";
import {
  brokersOf,
  type ClusterView,
  type MetadataImage,
  placedReplicas,
  storedTopic,
} from "@stratalog/metadata";
import type { LogCopier } from "../hosting/incoming-copies.ts";
import { descriptorOf, type WantedReplica } from "../hosting/replica-plan.ts";
import { throttleOf } from "./move-throttle.ts";
import type { ReplicaCopies } from "./replica-copies.ts";

/** Copies the logs of new replicas from the sources, and under the throttles, in the metadata. */
export function logCopier(copies: ReplicaCopies, view: ClusterView): LogCopier {
  return {
    copy: (replica, options) => {
      const sources = (): readonly BrokerId[] => sourcesOf(view.image, replica);
      return copies.copy({
        ...options,
        descriptor: descriptorOf(replica),
        sources,
        throttleOf: (source) => currentThrottle(view.image, replica, source),
      });
    },
    discardExcept: (isWanted) => copies.discardExcept(isWanted),
  };
}

/** Read for each piece, so that a throttle can be changed during a move. */
function currentThrottle(image: MetadataImage, replica: WantedReplica, source: BrokerId): number {
  const topic = storedTopic(image, replica.topic.topicId) ?? replica.topic;
  const { partition } = replica.partition;
  return throttleOf(image, { topic, partition, source, receiver: replica.self.brokerId });
}

/** The other brokers with a replica of the partition, those of the same rack first. */
function sourcesOf(
  image: MetadataImage,
  { topic, partition, self }: WantedReplica,
): readonly BrokerId[] {
  const current = storedTopic(image, topic.topicId)?.partitions[partition.partition] ?? partition;
  const others = new Set(brokersOf(placedReplicas(current)));
  others.delete(self.brokerId);
  const rack = image.brokers.get(self.brokerId)?.rack;
  const distance = (broker: BrokerId): number => (image.brokers.get(broker)?.rack === rack ? 0 : 1);
  return [...others].toSorted((a, b) => distance(a) - distance(b));
}
