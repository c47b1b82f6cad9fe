import { CodedError, type TopicId } from "@stratalog/base";
import {
  consumerGroupDescribeApi,
  consumerGroupHeartbeatApi,
  KAFKA_ERRORS,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import type { GroupDetails, MemberPoll, NamedPartitions } from "@stratalog/services";
import { withGroupOperations } from "../access/authorized-operations.ts";
import { distinct } from "../distinct.ts";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { stateToWire } from "./group-admin-handlers.ts";
import { hostToWire } from "./member-fields.ts";

type Described = ResponseTo<typeof consumerGroupDescribeApi>["groups"][number];

/** Member epochs with a special meaning. -2: a static member leaves and will return. */
const STEPS: Readonly<Record<number, MemberPoll["step"]>> = {
  0: "join",
  [-1]: "leave",
  [-2]: "pause",
};
/** Kafka's `memberType` for a member whose partitions the coordinator assigns. */
const ASSIGNED_MEMBER = 1;

/** Handles joins, heartbeats and leaves in groups whose partitions the coordinator assigns. */
export const consumerGroupHeartbeatHandler = kafkaHandler(
  consumerGroupHeartbeatApi,
  "joinGroup",
  async (request, call) => {
    const nothing = { memberEpoch: 0, heartbeatIntervalMs: 0 };
    try {
      const answer = await call.services.kafkaGroups.poll(pollFromWire(request, call), call);
      if (!answer.ok) {
        const { code, message } = answer;
        return { ...nothing, errorCode: groupErrorOf(code), errorMessage: message };
      }
      const { assigned, ...member } = answer;
      const assignment = assigned === undefined ? null : { topicPartitions: assigned };
      return { errorCode: KAFKA_ERRORS.NONE, ...member, assignment };
    } catch (error) {
      return { ...nothing, ...failure(error, call) };
    }
  },
);

/** Describes groups whose partitions the coordinator assigns. */
export const consumerGroupDescribeHandler = kafkaHandler(
  consumerGroupDescribeApi,
  "describeGroup",
  async (request, call) => {
    const groups = distinct(request.groupIds).map(async (groupId): Promise<Described> => {
      try {
        const classic = await call.services.kafkaGroups.describeClassic(groupId, call);
        if (classic !== undefined) {
          const errorMessage = `the members of group ${groupId} assign the partitions themselves`;
          const errorCode = KAFKA_ERRORS.GROUP_ID_NOT_FOUND;
          return withoutMembers(groupId, { errorCode, errorMessage });
        }
        return detailsToWire(await call.services.groups.describe(groupId, call), call);
      } catch (error) {
        return withoutMembers(groupId, failure(error, call));
      }
    });
    return { groups: withGroupOperations(await Promise.all(groups), request, call) };
  },
);

function pollFromWire(
  request: RequestOf<typeof consumerGroupHeartbeatApi>,
  { client, clientId }: KafkaCall,
): MemberPoll {
  const { groupId, memberId, memberEpoch, rebalanceTimeoutMs } = request;
  // A heartbeat has null for each field that has not changed. Those fields are left out.
  const changed = {
    // An empty name is none: members that all send it would otherwise displace each other.
    instanceId: request.instanceId || null,
    rack: request.rackId || null,
    rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? null : rebalanceTimeoutMs,
    topics: request.subscribedTopicNames,
    topicPattern: request.subscribedTopicRegex,
    assignor: request.serverAssignor,
    owned: request.topicPartitions?.map(({ topicId, partitions }) => ({
      topicId: topicId as TopicId,
      partitions,
    })),
  };
  const given = Object.entries(changed).filter(
    ([, value]) => value !== null && value !== undefined,
  );
  const step = STEPS[memberEpoch] ?? memberEpoch;
  const place = { groupId, memberId, clientId, clientAddress: client.address, step };
  return { ...place, ...Object.fromEntries(given) };
}

function detailsToWire(group: GroupDetails, call: KafkaCall): Described {
  return {
    errorCode: KAFKA_ERRORS.NONE,
    groupId: group.groupId,
    groupState: stateToWire(group.state),
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: group.assignor,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId || null,
      memberEpoch: member.memberEpoch,
      clientId: member.clientId,
      clientHost: hostToWire(member.clientAddress),
      subscribedTopicNames: member.topics,
      subscribedTopicRegex: member.topicPattern,
      assignment: partitionsToWire(member.owned, call),
      targetAssignment: partitionsToWire(member.target, call),
      memberType: ASSIGNED_MEMBER,
    })),
  };
}

/** Encodes partitions, leaving out those of topics that do not exist. */
function partitionsToWire(list: readonly NamedPartitions[], { services }: KafkaCall) {
  const topicPartitions = list.flatMap(({ topic: topicName, partitions }) => {
    const topicId = topicByName(services.metadata.image, topicName)?.topicId;
    return topicId === undefined ? [] : [{ topicId, topicName, partitions }];
  });
  return { topicPartitions };
}

type Failure = Pick<Described, "errorCode" | "errorMessage">;

function failure(error: unknown, call: KafkaCall): Failure {
  const { message } = CodedError.from(error);
  return { errorCode: coordinatorErrorOf(error, call), errorMessage: message };
}

function withoutMembers(groupId: string, why: Failure): Described {
  const nothing = { groupState: "", groupEpoch: 0, assignmentEpoch: 0, assignorName: "" };
  return { ...why, groupId, ...nothing, members: [] };
}
