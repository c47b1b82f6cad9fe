import type { MemberId } from "@stratalog/base";
import { KAFKA_ERRORS, type ResponseTo, syncGroupApi } from "@stratalog/kafka-protocol";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";
import { fromBase64, memberIdentity, toBase64 } from "./member-fields.ts";

/** Hands over the leader's assignment, and waits for the member's part. */
export const syncGroupHandler = kafkaHandler(syncGroupApi, "joinGroup", async (request, call) => {
  const { groupId, generationId: generation, protocolType, protocolName } = request;
  const sync = {
    ...memberIdentity(request),
    generation,
    ...(protocolType === null ? {} : { protocolType }),
    ...(protocolName === null ? {} : { protocol: protocolName }),
    assignments: request.assignments.map(({ memberId, assignment }) => ({
      memberId: memberId as MemberId,
      assignment: toBase64(assignment),
    })),
  };
  try {
    const answer = await call.services.kafkaGroups.sync(groupId, sync, call);
    if (!answer.ok) return failed(groupErrorOf(answer.code));
    return {
      errorCode: KAFKA_ERRORS.NONE,
      protocolType: answer.protocolType,
      protocolName: answer.protocol,
      assignment: fromBase64(answer.assignment),
    };
  } catch (error) {
    return failed(coordinatorErrorOf(error, call));
  }
});

function failed(errorCode: number): ResponseTo<typeof syncGroupApi> {
  return { errorCode, assignment: new Uint8Array(0) };
}
