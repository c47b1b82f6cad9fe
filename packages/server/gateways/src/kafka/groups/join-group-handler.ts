import { joinGroupApi, KAFKA_ERRORS, type ResponseTo } from "@stratalog/kafka-protocol";
import type { JoinAnswer } from "@stratalog/services";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { fromBase64, memberIdentity, toBase64 } from "./member-fields.ts";

type Response = ResponseTo<typeof joinGroupApi>;

/** First version whose clients join a second time with the id that they were given. */
const TWO_STEPS_SINCE = 4;
/** First version whose clients know that a leader may keep the assignment. */
const SKIP_ASSIGNMENT_SINCE = 9;
/** First version in which a failed answer names no protocol. */
const NO_PROTOCOL_SINCE = 7;

/**
 * Adds a member to a classic group (one whose leading member assigns the partitions), and waits for
 * the group's next generation.
 */
export const joinGroupHandler = kafkaHandler(joinGroupApi, "joinGroup", async (request, call) => {
  const { version, client, clientId } = call;
  const { groupId, protocolType, sessionTimeoutMs, rebalanceTimeoutMs } = request;
  const join = {
    ...memberIdentity(request),
    clientId,
    clientAddress: client.address,
    sessionTimeoutMs,
    rebalanceTimeoutMs: rebalanceTimeoutMs <= 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
    protocolType,
    protocols: request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: toBase64(metadata),
    })),
    canJoinTwice: version >= TWO_STEPS_SINCE,
    canSkipAssignment: version >= SKIP_ASSIGNMENT_SINCE,
  };
  try {
    const answer = await call.services.kafkaGroups.join(groupId, join, call);
    if (answer.ok) return joinedToWire(answer);
    return failed(groupErrorOf(answer.code), answer.memberId ?? request.memberId, call);
  } catch (error) {
    return failed(coordinatorErrorOf(error, call), request.memberId, call);
  }
});

function joinedToWire(answer: Extract<JoinAnswer, { readonly ok: true }>): Response {
  const { memberId, generation, protocolType, protocol, leaderId, skipAssignment } = answer;
  return {
    errorCode: KAFKA_ERRORS.NONE,
    generationId: generation,
    protocolType,
    protocolName: protocol,
    leader: leaderId,
    skipAssignment,
    memberId,
    members: answer.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId ?? null,
      metadata: fromBase64(member.metadata),
    })),
  };
}

function failed(errorCode: number, memberId: string, { version }: KafkaCall): Response {
  const protocolName = version >= NO_PROTOCOL_SINCE ? null : "";
  return { errorCode, protocolName, leader: "", memberId, members: [] };
}
