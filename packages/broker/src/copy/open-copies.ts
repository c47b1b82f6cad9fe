import type { BrokerId, GroupNumber } from "@stratalog/base";
import { brokersOf, type MetadataImage, placedReplicas } from "@stratalog/metadata";
import type { JoinedParts } from "../lifecycle/broker-parts.ts";
import type { RunningReplica } from "../replicas/hosting.ts";
import type { LogCopier } from "../replicas/incoming-copies.ts";
import { descriptorOf, type WantedReplica } from "../replicas/replica-plan.ts";
import { throttleOf } from "./move-throttle.ts";
import { ReplicaCopies } from "./replica-copies.ts";

/**
 * Sets up the copying of logs for new replicas, with its metrics. The result fetches logs from
 * other brokers; their requests for this broker's logs are served from now on too.
 */
export function openCopies(
  parts: JoinedParts,
  runningReplica: (group: GroupNumber) => RunningReplica | undefined,
): LogCopier {
  const { environment, config, storage, peers, controller, metrics, stops } = parts;
  const copies = new ReplicaCopies({
    calls: peers.hub.calls,
    memory: peers.hub.link.copyMemory,
    logs: storage.logs,
    time: environment.steadyTime,
    logger: environment.logger.child({ part: "copy" }),
    limitBytesPerSecond: config.repair.bytesPerSecond,
    isMember: (broker) => controller.node.view.image.brokers.has(broker),
    runningReplica,
    placedReplicas: (group) => {
      const partition = runningReplica(group)?.wanted.partition;
      return partition === undefined ? [] : placedReplicas(partition);
    },
  });
  stops.add("copies", () => copies.stop());
  metrics.addLabelledCounter({
    name: "repair_bytes",
    help: "Bytes of segments copied for new replicas: in to this broker, out from it.",
    labels: ["direction"],
    read: () =>
      Object.entries(copies.bytes).map(([direction, value]) => ({ labels: { direction }, value })),
  });
  metrics.addLabelledCounter({
    name: "repair_throttled_seconds",
    help: "Time that incoming copies waited for their budget, by producers, disk, loop or limit.",
    labels: ["by"],
    read: () =>
      Object.entries(copies.throttledMs).map(([by, ms]) => ({ labels: { by }, value: ms / 1_000 })),
  });
  return {
    copy: (replica, options) => {
      const sources = (): readonly BrokerId[] => sourcesOf(controller.node.view.image, replica);
      return copies.copy({
        ...options,
        descriptor: descriptorOf(replica),
        sources,
        throttleOf: (source) => currentThrottle(controller.node.view.image, replica, source),
      });
    },
    discardExcept: (isWanted) => copies.discardExcept(isWanted),
  };
}

/** Read for each piece, so that a throttle can be changed during a move. */
function currentThrottle(image: MetadataImage, replica: WantedReplica, source: BrokerId): number {
  const topic = image.topics.get(replica.topic.topicId) ?? replica.topic;
  const { partition } = replica.partition;
  return throttleOf(image, { topic, partition, source, receiver: replica.self.brokerId });
}

/** The other brokers with a replica of the partition, those of the same rack first. */
function sourcesOf(
  image: MetadataImage,
  { topic, partition, self }: WantedReplica,
): readonly BrokerId[] {
  const current = image.topics.get(topic.topicId)?.partitions[partition.partition] ?? partition;
  const others = new Set(brokersOf(placedReplicas(current)));
  others.delete(self.brokerId);
  const rack = image.brokers.get(self.brokerId)?.rack;
  const distance = (broker: BrokerId): number => (image.brokers.get(broker)?.rack === rack ? 0 : 1);
  return [...others].toSorted((a, b) => distance(a) - distance(b));
}
