import {
  accept,
  type BrokerId,
  type Done,
  type Refusal,
  refuse,
  type ReplicaIdentity,
  shape,
  type Shaped,
} from "@stratalog/base";
import {
  awaitsDirectory,
  brokerStateOf,
  isRetiredReplica,
  stayingBrokers,
} from "../broker-state.ts";
import { restorableTopics, withResults } from "../deleted-topics.ts";
import { brokerIdShape } from "../fields.ts";
import {
  type BrokerRegistration,
  type BrokerState,
  type MetadataImage,
  topicsByName,
} from "../image.ts";
import { allGroups } from "../placed-group.ts";
import type { MetadataRecord } from "../records.ts";
import { brokersOf, replicaOn, targetReplicas } from "../replica-set.ts";
import { checkReplicaMinimum } from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";
import { purgeRecords } from "./purge-topics.ts";

/** Marks brokers as leaving, so that their replicas move away, or takes the mark back. */
export const decommissionBrokersShape = shape.object({
  brokerIds: shape.list(brokerIdShape),
  isLeaving: shape.flag,
});

/** Removes a leaving broker that has no replica any more. */
export const removeBrokerShape = shape.object({ brokerId: brokerIdShape });

/** Gives up the data directory of a broker, which may then register with an empty one. */
export const replaceBrokerShape = shape.object({
  brokerId: brokerIdShape,
  /** Replace it even if a Raft group has no majority without the replica in that directory. */
  acceptsLoss: shape.flag,
});

/** Notes whether a broker's disk is full, and whether it is much fuller than the others. */
export const markDiskShape = shape.object({
  brokerId: brokerIdShape,
  isFull: shape.flag,
  isHeavy: shape.optional(shape.flag),
});

/** A refusal lists at most this many topics or groups. */
const NAMES_MAX = 5;

/**
 * Sets or clears the "leaving" status. Refuses when the remaining brokers would be too few for a
 * topic's replication factor, because the replicas could never all move away.
 */
export function handleDecommissionBrokers(
  image: MetadataImage,
  { brokerIds, isLeaving }: Shaped<typeof decommissionBrokersShape>,
): CommandResult<Done> {
  const isAlreadyRemoved = (id: BrokerId): boolean =>
    isLeaving && brokerStateOf(image, id).status === "removed";
  const ids = brokerIds.filter((id) => !isAlreadyRemoved(id));
  for (const id of ids) {
    const broker = changeableBroker(image, id);
    if ("code" in broker) return broker;
  }
  const tooFew = isLeaving ? refuseTooFewLeft(image, ids) : undefined;
  const status = isLeaving ? "leaving" : "in";
  return (
    tooFew ??
    accept(
      [
        ...ids.map((id) => stateRecord(image, id, { status })),
        ...(isLeaving ? shrinkDeletedTopics(image, leftCount(image, ids)) : []),
      ],
      {},
    )
  );
}

/** Changes nothing while the broker is not leaving or still has a replica. */
export function handleRemoveBroker(
  image: MetadataImage,
  { brokerId }: Shaped<typeof removeBrokerShape>,
): CommandResult<Done> {
  const canGo =
    brokerStateOf(image, brokerId).status === "leaving" &&
    allGroups(image).every(({ set }) => replicaOn(set, brokerId) === undefined);
  const broker = image.brokers.get(brokerId);
  if (!canGo || broker === undefined) return accept([], {});
  const returnable = { ...retirementOf(image, broker), mayReturn: true };
  return accept([stateRecord(image, brokerId, { status: "removed", ...returnable })], {});
}

/**
 * Retires the broker's data directory: neither it nor a replica in it may take part again. Refuses
 * a broker that runs.
 */
export function handleReplaceBroker(
  image: MetadataImage,
  { brokerId, acceptsLoss }: Shaped<typeof replaceBrokerShape>,
): CommandResult<Done> {
  const broker = changeableBroker(image, brokerId);
  if ("code" in broker) return broker;
  // A repeated command: the directory is retired already.
  if (awaitsDirectory(image, brokerId)) return accept([], {});
  if (!broker.isFenced) {
    const message = `broker ${brokerId} is running with its data directory; stop it, and wait until it is fenced`;
    return refuse("INVALID_REQUEST", message);
  }
  const loss = acceptsLoss ? undefined : refuseLoss(image, brokerId);
  return loss ?? accept([stateRecord(image, brokerId, retirementOf(image, broker))], {});
}

/** Placement avoids a broker while its disk is marked as full or heavy. */
export function handleMarkDisk(
  image: MetadataImage,
  { brokerId, isFull, isHeavy }: Shaped<typeof markDiskShape>,
): CommandResult<Done> {
  const broker = changeableBroker(image, brokerId);
  if ("code" in broker) return broker;
  const heavy = isHeavy !== undefined && { isHeavy };
  return accept([stateRecord(image, brokerId, { isFull, ...heavy })], {});
}

function changeableBroker(image: MetadataImage, id: BrokerId): BrokerRegistration | Refusal {
  return (
    image.brokers.get(id) ?? refuse("UNKNOWN_BROKER", `there is no broker ${id}`, { brokerId: id })
  );
}

function retirementOf(
  image: MetadataImage,
  { brokerId, directoryId }: BrokerRegistration,
): Partial<BrokerState> {
  const { retiredDirectories } = brokerStateOf(image, brokerId);
  return {
    // Every existing replica has a lower epoch, so this retires all replicas on the broker.
    firstEpoch: image.nextEpoch,
    retiredDirectories: [...new Set([...retiredDirectories, directoryId])],
  };
}

function stateRecord(
  image: MetadataImage,
  id: BrokerId,
  change: Partial<BrokerState>,
): MetadataRecord {
  return { type: "broker-state-changed", ...brokerStateOf(image, id), ...change };
}

function leftCount(image: MetadataImage, leaving: readonly BrokerId[]): number {
  return stayingBrokers(image).filter(({ brokerId }) => !leaving.includes(brokerId)).length;
}

/** Operators cannot alter a deleted topic, so its factor follows the number of brokers. */
function shrinkDeletedTopics(image: MetadataImage, brokerCount: number): readonly MetadataRecord[] {
  return restorableTopics(image)
    .filter(({ replicationFactor }) => replicationFactor > brokerCount)
    .flatMap((topic): readonly MetadataRecord[] => {
      if (checkReplicaMinimum(topic.config, brokerCount) !== undefined) {
        return purgeRecords(image, topic, "brokers");
      }
      const topicIds = withResults(image, topic).map(({ topicId }) => topicId);
      const change = { topicIds, replicationFactor: brokerCount, growsWithCluster: false };
      return [{ type: "replication-factor-changed", ...change }];
    });
}

function refuseTooFewLeft(image: MetadataImage, leaving: readonly BrokerId[]): Refusal | undefined {
  const left = leftCount(image, leaving);
  if (left === 0) return refuse("INVALID_REQUEST", "no broker would be left; add one first");
  const topics = topicsByName(image).filter((topic) => topic.replicationFactor > left);
  if (topics.length === 0) return undefined;
  return refuse(
    "INVALID_REPLICATION_FACTOR",
    `${left} of the brokers would be left, too few for the replication factor of ${listed(topics)}; ` +
      "add a broker first, or lower it by `strata topic alter NAME --replication-factor N`. " +
      "If a new machine or disk takes over the broker's id, use `strata cluster replace` instead",
  );
}

/**
 * Refuses when a Raft group would have no majority without this broker, either among its present
 * replicas or among those that it is changing to.
 */
function refuseLoss(image: MetadataImage, broker: BrokerId): Refusal | undefined {
  const needsBroker = (voters: readonly ReplicaIdentity[]): boolean => {
    const left = voters.filter(
      (each) => each.brokerId !== broker && !isRetiredReplica(image, each),
    );
    return 2 * left.length <= voters.length;
  };
  const dependent = allGroups(image).filter(({ set, topic }) => {
    if (replicaOn(set, broker) === undefined || topic?.deletion !== undefined) return false;
    // A superseded replica is left over from an abandoned move. It is in neither list, yet may have
    // become a voter. A group of fewer than three cannot spare any voter.
    const mayVote = brokersOf(set.wanted?.superseded ?? []).includes(broker);
    return [set.replicas, targetReplicas(set)].some(
      (voters) => needsBroker(voters) || (mayVote && voters.length < 3),
    );
  });
  if (dependent.length === 0) return undefined;
  return refuse(
    "INVALID_REQUEST",
    `without the data directory of broker ${broker} there is no majority of ${listed(dependent)}; ` +
      "restore the directory, or pass --accept-loss and then delete those topics or run " +
      "`strata cluster recover`",
  );
}

function listed(named: readonly { readonly name: string }[]): string {
  const names = named.slice(0, NAMES_MAX).map(({ name }) => name);
  const more = named.length - names.length;
  return names.join(", ") + (more > 0 ? ` and ${more} more` : "");
}
