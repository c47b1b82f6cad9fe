import { CodedError } from "@stratalog/base";
import type { RequestOf, shareAcknowledgeApi } from "@stratalog/kafka-protocol";
import type { Settlement } from "@stratalog/queues";

/** A topic's partitions, each with a member's answers for its records. */
export type AcknowledgedTopic = RequestOf<typeof shareAcknowledgeApi>["topics"][number];
type Batch = AcknowledgedTopic["partitions"][number]["acknowledgementBatches"][number];

/** What Kafka's types of acknowledgement do, by their numbers. */
const ANSWERS: readonly Pick<Settlement, "action" | "failure">[] = [
  // Gap: the client has found no record at the offset.
  { action: "done" },
  { action: "done" },
  // Kafka counts a released record as delivered.
  { action: "retry", failure: { code: "RELEASED", message: "released by a share consumer" } },
  { action: "fail", failure: { code: "REJECTED", message: "rejected by a share consumer" } },
  { action: "renew" },
];

/** Turns a partition's acknowledgements into settlements. Throws INVALID_REQUEST. */
export function settlementsOf(batches: readonly Batch[], worker: string): readonly Settlement[] {
  const settlements: Settlement[] = [];
  const holder = { worker };
  let nextOffset = 0;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const count = lastOffset - firstOffset + 1;
    if (firstOffset < nextOffset || count < 1) {
      throw invalid("acknowledged offsets must ascend from 0, and must not overlap");
    }
    if (types.length !== 1 && types.length !== count) {
      throw invalid(`${count} offsets need one type of acknowledgement, or one each`);
    }
    nextOffset = lastOffset + 1;
    let runStart = 0;
    for (const [at, type] of types.entries()) {
      if (types[at + 1] === type) continue;
      const answer = ANSWERS[type];
      if (answer === undefined) throw invalid(`there is no acknowledgement of type ${type}`);
      const runEnd = types.length === 1 ? count : at + 1;
      settlements.push({
        ...answer,
        holder,
        offset: firstOffset + runStart,
        count: runEnd - runStart,
      });
      runStart = runEnd;
    }
  }
  return settlements;
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
