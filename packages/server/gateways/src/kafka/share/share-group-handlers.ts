import { CodedError } from "@stratalog/base";
import {
  KAFKA_ERRORS,
  type ResponseTo,
  shareGroupDescribeApi,
  shareGroupHeartbeatApi,
} from "@stratalog/kafka-protocol";
import { checkTopicName } from "@stratalog/metadata";
import type { ShareMember } from "@stratalog/services";
import { withGroupOperations } from "../access/authorized-operations.ts";
import { distinct } from "../distinct.ts";
import { groupErrorOf } from "../error-codes.ts";
import { hostToWire } from "../groups/member-fields.ts";
import { kafkaHandler } from "../handler.ts";
import { groupFailure } from "./share-errors.ts";

type Described = ResponseTo<typeof shareGroupDescribeApi>["groups"][number];

/** Kafka's only assignor for share groups. */
const ASSIGNOR = "simple";

/** Handles joins, heartbeats and leaves in share groups. */
export const shareGroupHeartbeatHandler = kafkaHandler(
  shareGroupHeartbeatApi,
  "joinGroup",
  async (request, call) => {
    const nothing = { memberEpoch: 0, heartbeatIntervalMs: 0 };
    const heartbeat = {
      groupId: request.groupId,
      memberId: request.memberId,
      memberEpoch: request.memberEpoch,
      clientId: call.clientId,
      clientAddress: call.client.address,
      rack: request.rackId || undefined,
      topics: request.subscribedTopicNames ?? undefined,
    };
    try {
      const answer = await call.services.shareGroups.heartbeat(heartbeat, call);
      if (!answer.ok) {
        return { ...nothing, errorCode: groupErrorOf(answer.code), errorMessage: answer.message };
      }
      const problem = heartbeat.topics?.map(checkTopicName).find((found) => found !== undefined);
      if (problem !== undefined) call.logRefusal(`one subscribed topic is ignored: ${problem}`);
      const { assigned, ...member } = answer;
      const assignment = assigned === undefined ? null : { topicPartitions: assigned };
      return { errorCode: KAFKA_ERRORS.NONE, ...member, assignment };
    } catch (error) {
      return { ...nothing, ...groupFailure(asClientsKnowIt(error), call) };
    }
  },
);

/** Describes the members of share groups. */
export const shareGroupDescribeHandler = kafkaHandler(
  shareGroupDescribeApi,
  "describeGroup",
  async (request, call) => {
    const groups = distinct(request.groupIds).map(async (groupId): Promise<Described> => {
      try {
        return groupToWire(groupId, await call.services.shareGroups.describe(groupId, call));
      } catch (error) {
        return { ...groupToWire(groupId, []), groupState: "", ...groupFailure(error, call) };
      }
    });
    return { groups: withGroupOperations(await Promise.all(groups), request, call) };
  },
);

/** Kafka's name of the state of a share group. */
export function shareStateToWire(memberCount: number): string {
  return memberCount === 0 ? "Empty" : "Stable";
}

/**
 * Clients show the message of INVALID_REQUEST, such as why a compacted topic can have no queue.
 * They do not expect INVALID_CONFIG or INVALID_TOPIC from a heartbeat.
 */
function asClientsKnowIt(error: unknown): unknown {
  const isAboutTopic =
    CodedError.is(error) && ["INVALID_CONFIG", "INVALID_TOPIC"].includes(error.code);
  return isAboutTopic ? new CodedError("INVALID_REQUEST", error.message) : error;
}

function groupToWire(groupId: string, members: readonly ShareMember[]): Described {
  const groupEpoch = members.reduce((most, { memberEpoch }) => Math.max(most, memberEpoch), 0);
  return {
    errorCode: KAFKA_ERRORS.NONE,
    groupId,
    groupState: shareStateToWire(members.length),
    groupEpoch,
    assignmentEpoch: groupEpoch,
    assignorName: ASSIGNOR,
    members: members.map((member) => ({
      memberId: member.memberId,
      rackId: member.rack ?? null,
      memberEpoch: member.memberEpoch,
      clientId: member.clientId,
      clientHost: hostToWire(member.clientAddress),
      subscribedTopicNames: member.topics ?? [],
      assignment: {
        topicPartitions: member.assigned.map(({ topic, topicId, partitionCount }) => ({
          topicId,
          topicName: topic,
          partitions: Array.from({ length: partitionCount }, (_, partition) => partition),
        })),
      },
    })),
  };
}
