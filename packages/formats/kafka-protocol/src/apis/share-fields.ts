import { array, arrayOf, int32, int64, int8, string, struct, uuid } from "../schema/kinds.ts";

/** What ShareFetch and ShareAcknowledge begin with. */
export const shareSessionFields = {
  groupId: string.nullable().default(null),
  memberId: string.nullable(),
  /** 0 opens a session, -1 closes it, and each other request counts one up. */
  shareSessionEpoch: int32,
};

/** Partitions, each with a member's answers for records that it holds. */
export const acknowledgedTopics = array({
  topicId: uuid,
  partitions: array({
    partitionIndex: int32,
    acknowledgementBatches: array({
      firstOffset: int64,
      lastOffset: int64,
      /** One for all offsets, or one for each. 0 gap, 1 accept, 2 release, 3 reject, 4 renew. */
      acknowledgeTypes: arrayOf(int8),
    }),
  }),
});

/** Where a partition has gone; -1: unknown. */
export const currentLeader = struct({ leaderId: int32, leaderEpoch: int32 });

/** The addresses of the brokers that `currentLeader` names. */
export const nodeEndpoints = array({
  nodeId: int32,
  host: string,
  port: int32,
  rack: string.nullable().default(null),
});
