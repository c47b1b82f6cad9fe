import { type BrokerId, formatBytes, type Refusal, refuse } from "@stratalog/base";
import { brokerStateOf } from "../broker-state.ts";
import { namedTopic } from "../commands/change-topic.ts";
import type { MetadataImage } from "../image.ts";
import { allGroups, partitionGroup, type PlacedGroup } from "../placed-group.ts";
import { brokersOf, targetReplicas } from "../replica-set.ts";
import { BrokerLoads } from "./broker-loads.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { receiversOf, type ReplicaChange } from "./replica-change.ts";

/** An operator's choice of brokers for a partition. Without brokers it cancels a change. */
interface MoveRequest {
  readonly topic: string;
  readonly partition: number;
  readonly brokers?: readonly BrokerId[];
}

/** The change that an operator asks for; undefined when the partition is as requested. */
export function requestedMove(
  image: MetadataImage,
  health: ClusterHealth,
  request: MoveRequest,
): ReplicaChange | Refusal | undefined {
  const topic = namedTopic(image, request.topic);
  if ("code" in topic) return topic;
  const set = topic.partitions[request.partition];
  if (set === undefined) {
    const message = `topic ${topic.name} has no partition ${request.partition}`;
    return refuse("UNKNOWN_TOPIC_OR_PARTITION", message);
  }
  const placed = partitionGroup(topic, set);
  // During a change `set.replicas` still has the old replicas, and `set.wanted` the new ones. So
  // cancelling is a move back to `set.replicas`, which needs none of the checks below.
  const { brokers = brokersOf(set.replicas) } = request;
  if (brokers.join() === brokersOf(targetReplicas(set)).join()) return undefined;
  // `renewed` lists brokers whose broken replica is replaced by an empty one; a move has none.
  const change = { placed, reason: "moved", brokers, renewed: [] } as const;
  if (request.brokers === undefined) return change;
  if (set.wanted !== undefined) {
    const message = `the replicas of ${placed.name} are changing; wait for that, or cancel it`;
    return refuse("REASSIGNMENT_IN_PROGRESS", message);
  }
  if (brokers.length !== topic.replicationFactor) {
    return refuse(
      "INVALID_REQUEST",
      `topic ${topic.name} has replication factor ${topic.replicationFactor}, not ` +
        `${brokers.length}; \`strata topic alter --replication-factor\` changes it`,
    );
  }
  if (new Set(brokers).size < brokers.length) {
    return refuse("INVALID_REQUEST", "each replica needs a broker of its own");
  }
  const loads = new BrokerLoads(image, health, allGroups(image));
  const refusals = receiversOf(change).flatMap((id) => refuseTarget(loads, placed, id) ?? []);
  return refusals[0] ?? change;
}

function refuseTarget(loads: BrokerLoads, placed: PlacedGroup, id: BrokerId): Refusal | undefined {
  if (!loads.image.brokers.has(id)) return refuse("UNKNOWN_BROKER", `there is no broker ${id}`);
  if (brokerStateOf(loads.image, id).status !== "in") {
    return refuse("INVALID_REQUEST", `broker ${id} is being decommissioned`);
  }
  if (!loads.isAvailable(id)) return refuse("INVALID_REQUEST", `broker ${id} is down or drained`);
  if (loads.hasRoom(id, placed)) return undefined;
  return refuse(
    "INVALID_REQUEST",
    `${placed.name} needs ${formatBytes(loads.neededBytes(placed))}, and broker ${id} has room ` +
      `for ${formatBytes(loads.roomBytes(id))}`,
  );
}
