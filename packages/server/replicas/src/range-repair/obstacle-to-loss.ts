import type { ReplicaSet } from "@stratalog/metadata";
import type { PeerSource } from "./range-sources.ts";

/** A replica during an attempt in which no other one has supplied a range. */
export interface LosingReplica {
  /** Whether its stored state covers the range. */
  readonly isSaved: boolean;
  readonly isLeader: boolean;
  readonly set: ReplicaSet;
  readonly peers: readonly Pick<PeerSource, "broker" | "hasAnswered">[];
}

/**
 * Why a replica may not write lost entries now. They change the indexes of the batches around them,
 * so all replicas must get the same ones: the leader writes them once no other replica has the
 * originals, and the others then borrow them.
 */
export function obstacleToLoss(replica: LosingReplica): string | undefined {
  if (!replica.isSaved) return "the replica could not store the state that they led to";
  if (!replica.isLeader) return "the partition's leader has to be repaired first";
  // A new replica cannot join before the repair, and until then a dead one cannot leave.
  const { replicas, wanted } = replica.set;
  const staying = replicas.filter(
    ({ brokerId, replicaEpoch }) =>
      wanted?.replicas.some(
        (one) => one.brokerId === brokerId && one.replicaEpoch === replicaEpoch,
      ) ?? true,
  );
  const awaited = replica.peers.find(
    ({ broker, hasAnswered }) =>
      !hasAnswered && staying.some(({ brokerId }) => brokerId === broker),
  );
  return awaited && `the repair waits for broker ${awaited.broker}, which may have those`;
}
