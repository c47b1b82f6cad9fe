import { accept, type Done, refuse, type ReplicaEpoch, shape, type Shaped } from "@stratalog/base";
import { brokerStateOf } from "../broker-state.ts";
import { brokerIdShape, counterShape, groupAddressShape, reasonShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import { replicaSetAt } from "../placed-group.ts";
import { foundersOf, hasReplica, placedReplicas, replicaOn } from "../replica-set.ts";
import type { CommandResult } from "./command-result.ts";

/** Begins a change of a group's replicas, or replaces the one that is under way. */
export const wantReplicasShape = shape.object({
  address: groupAddressShape,
  /** The revision of the replica set as the sender last saw it; 0 before the first change. */
  revision: counterShape,
  /** The preferred leader first. */
  brokers: shape.list(brokerIdShape),
  /** Those of `brokers` that get a new, empty replica because theirs cannot run any more. */
  renewed: shape.list(brokerIdShape),
  reason: reasonShape,
});
export type WantReplicas = Shaped<typeof wantReplicasShape>;

/**
 * Ends ("settles") a change. A group's leader sends it once the Raft members are the replicas that
 * this revision wants.
 */
export const settleReplicasShape = shape.object({
  address: groupAddressShape,
  revision: counterShape,
});

/**
 * Records the wanted replicas beside the present ones. A broker that has a replica keeps it, unless
 * it is in `renewed`. Every other broker gets a replica with a new epoch: the votes and
 * acknowledgements of a deleted replica must not count for a later one on the same broker.
 */
export function handleWantReplicas(
  image: MetadataImage,
  { address, revision: seen, brokers, renewed, reason }: WantReplicas,
): CommandResult<Done> {
  const set = replicaSetAt(image, address);
  if (set === undefined) return refuse("UNKNOWN_TOPIC_OR_PARTITION", "the topic was deleted");
  if (seen !== (set.revision ?? 0)) {
    return refuse("REASSIGNMENT_IN_PROGRESS", "another change of these replicas came first");
  }
  if (brokers.length === 0 || new Set(brokers).size < brokers.length) {
    return refuse("INVALID_REQUEST", "a group needs replicas, each on a broker of its own");
  }
  // One number is both the revision of this change and the epoch of the replicas that it creates.
  const revision = image.nextEpoch;
  const replicas = brokers.map((brokerId) => {
    const kept = renewed.includes(brokerId) ? undefined : replicaOn(set, brokerId);
    return kept ?? { brokerId, replicaEpoch: revision as ReplicaEpoch };
  });
  // A leaving broker may keep a replica, but gets no new one.
  const created = replicas.filter(({ replicaEpoch }) => replicaEpoch === revision);
  for (const { brokerId } of created) {
    const isIn = image.brokers.has(brokerId) && brokerStateOf(image, brokerId).status === "in";
    if (isIn) continue;
    return refuse("INVALID_REQUEST", `broker ${brokerId} is not in the cluster, or is leaving it`);
  }
  // Replicas that only an earlier, unfinished change wanted. They may be Raft members by now.
  const unsettled = placedReplicas(set).filter((replica) => !hasReplica(set.replicas, replica));
  const superseded = unsettled.filter((replica) => !hasReplica(replicas, replica));
  const wanted = { replicas, reason, superseded };
  // The founders are the group's first voters, to which a new replica applies the log's membership
  // changes. A pin is dropped, because it was for the replicas that this change replaces.
  const changed = { replicas: set.replicas, wanted, revision, founders: foundersOf(set) };
  return accept([{ type: "replicas-changed", address, set: changed }], {});
}

/**
 * Makes the wanted replicas the present ones, which ends the change. A command for any revision but
 * the latest changes nothing.
 */
export function handleSettleReplicas(
  image: MetadataImage,
  { address, revision }: Shaped<typeof settleReplicasShape>,
): CommandResult<Done> {
  const set = replicaSetAt(image, address);
  if (set?.wanted === undefined || set.revision !== revision) return accept([], {});
  const { replicas, reason } = set.wanted;
  // "moved" means that an operator chose the brokers. Pinning keeps balancing from undoing that.
  const settled = { replicas, revision, founders: foundersOf(set), isPinned: reason === "moved" };
  return accept([{ type: "replicas-changed", address, set: settled }], {});
}
