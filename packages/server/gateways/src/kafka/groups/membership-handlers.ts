import { heartbeatApi, KAFKA_ERRORS, leaveGroupApi } from "@stratalog/kafka-protocol";
import type { PlainAnswer } from "@stratalog/services";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";
import { memberIdentity } from "./member-fields.ts";

/** First version of LeaveGroup with a list of members, and an error for each. */
const LIST_SINCE = 3;

/**
 * Keeps a member in a classic group. During a rebalance the error code tells the member to join
 * again.
 */
export const heartbeatHandler = kafkaHandler(heartbeatApi, "joinGroup", async (request, call) => {
  const member = { ...memberIdentity(request), generation: request.generationId };
  try {
    const answer = await call.services.kafkaGroups.heartbeat(request.groupId, member, call);
    return { errorCode: errorCodeOf(answer) };
  } catch (error) {
    return { errorCode: coordinatorErrorOf(error, call) };
  }
});

/** Takes members out of a classic group. */
export const leaveGroupHandler = kafkaHandler(leaveGroupApi, "joinGroup", async (request, call) => {
  const isList = call.version >= LIST_SINCE;
  const named = isList ? request.members : [{ memberId: request.memberId, groupInstanceId: null }];
  try {
    const members = named.map(memberIdentity);
    const answers = await call.services.kafkaGroups.leave(request.groupId, members, call);
    const codes = answers.map(errorCodeOf);
    const [first = KAFKA_ERRORS.NONE] = codes;
    if (!isList) return { errorCode: first };
    return {
      errorCode: KAFKA_ERRORS.NONE,
      members: named.map(({ memberId, groupInstanceId }, index) => ({
        memberId,
        groupInstanceId,
        errorCode: codes[index] ?? KAFKA_ERRORS.UNKNOWN_SERVER_ERROR,
      })),
    };
  } catch (error) {
    return { errorCode: coordinatorErrorOf(error, call) };
  }
});

function errorCodeOf(answer: PlainAnswer): number {
  return answer.ok ? KAFKA_ERRORS.NONE : groupErrorOf(answer.code);
}
