import { assert } from "./assert.ts";
import type { Brand } from "./brand.ts";

/** Number of a broker in its cluster, 1 to 65,535. */
export type BrokerId = Brand<number, "BrokerId">;
/**
 * Number of a Raft group, an unsigned 32-bit integer from the controller. 0 is the controller's own
 * group.
 */
export type GroupNumber = Brand<number, "GroupNumber">;
/** Number of a partition in its topic, from 0. */
export type PartitionNumber = Brand<number, "PartitionNumber">;
/**
 * Identity of a topic: a UUID in text form. A topic that is created again under the same name gets
 * a new one.
 */
export type TopicId = Brand<string, "TopicId">;
/**
 * The value of the controller's epoch counter when a replica was created. A replica that is created
 * again gets a higher one.
 */
export type ReplicaEpoch = Brand<number, "ReplicaEpoch">;
/** Identity of a cluster: a UUID in text form, generated when the cluster is formed. */
export type ClusterId = Brand<string, "ClusterId">;
/** Identity of a data directory: a UUID in text form. An emptied directory gets a new one. */
export type DirectoryId = Brand<string, "DirectoryId">;
/** Identity of a member of a consumer group: a UUID that the client generates. */
export type MemberId = Brand<string, "MemberId">;
/** Name of a consumer group. */
export type GroupId = Brand<string, "GroupId">;

/** The Raft group of the controller. */
export const CONTROLLER_GROUP: GroupNumber = 0 as GroupNumber;

/** Producer ids from here on are transactional. The controller hands out the lower ones. */
export const TRANSACTIONAL_PRODUCER_ID_MIN = 2 ** 52;

const BROKER_ID_MAX = 0xffff;
const GROUP_NUMBER_MAX = 0xffff_ffff;

/** Validates and brands a broker id. */
export function brokerId(value: number): BrokerId {
  assert(
    Number.isInteger(value) && value >= 1 && value <= BROKER_ID_MAX,
    () => `broker id ${value}`,
  );
  return value as BrokerId;
}

/** Validates and brands a group number. */
export function groupNumber(value: number): GroupNumber {
  assert(
    Number.isInteger(value) && value >= 0 && value <= GROUP_NUMBER_MAX,
    () => `group ${value}`,
  );
  return value as GroupNumber;
}

/** Identity of one replica of a group: its broker, and the epoch in which it was created there. */
export interface ReplicaIdentity {
  readonly brokerId: BrokerId;
  readonly replicaEpoch: ReplicaEpoch;
}

const BROKER_ID_RANGE = 0x1_0000;

/**
 * The number of a replica in Raft: epoch * 65,536 + broker id. Epochs are below 2^32, so the number
 * is a safe integer. It is never 0, which Raft uses for "none".
 */
export function replicaNumber(identity: ReplicaIdentity): number {
  return identity.replicaEpoch * BROKER_ID_RANGE + identity.brokerId;
}

/** The inverse of {@link replicaNumber}. */
export function replicaIdentity(replica: number): ReplicaIdentity {
  return {
    brokerId: brokerId(replica % BROKER_ID_RANGE),
    replicaEpoch: Math.floor(replica / BROKER_ID_RANGE) as ReplicaEpoch,
  };
}
