import { KAFKA_ERRORS, listOffsetsApi, type ResponseTo } from "@stratalog/kafka-protocol";
import type { OffsetTarget } from "@stratalog/partition";
import type { OffsetAnswer } from "@stratalog/services";
import { lookupErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { readsCommitted } from "./isolation-level.ts";

type Partition = ResponseTo<typeof listOffsetsApi>["topics"][number]["partitions"][number];
type Target = OffsetTarget | "earliest-local" | "latest-tiered";

/** Kafka's special timestamps, which name a position instead of a time. */
const TARGETS: Readonly<Record<number, { readonly target: Target; readonly since: number }>> = {
  [-1]: { target: "latest", since: 0 },
  [-2]: { target: "earliest", since: 0 },
  [-3]: { target: "newest", since: 7 },
  [-4]: { target: "earliest-local", since: 8 },
  [-5]: { target: "latest-tiered", since: 9 },
};
/** First version that knows OFFSET_NOT_AVAILABLE. */
const NOT_AVAILABLE_SINCE = 5;

/** Finds offsets by time, and the ends of partitions. Committed reads end at the stable offset. */
export const listOffsetsHandler = kafkaHandler(
  listOffsetsApi,
  "describeTopic",
  async (request, call) => {
    const isCommitted = readsCommitted(request);
    const named = request.topics.filter(({ partitions }) => partitions.length > 0);
    const topics = named.map(async ({ name, partitions }) => {
      const answers = partitions.map(async (asked): Promise<Partition> => {
        const { partitionIndex, timestamp, currentLeaderEpoch: leaderEpoch } = asked;
        const { target, since = 0 } =
          timestamp >= 0 ? { target: { timestampMs: timestamp } } : (TARGETS[timestamp] ?? {});
        const at = target === "latest" && isCommitted ? "stable" : target;
        if (at === undefined || call.version < since) {
          return { partitionIndex, errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION };
        }
        const listed = at === "earliest-local" || at === "latest-tiered" ? "earliest" : at;
        const query = { topic: name, partition: partitionIndex, at: listed, leaderEpoch };
        const [answer] = await call.services.offsets.list([query], call.principal);
        return { partitionIndex, ...answerToWire(answer, { at, isCommitted }, call) };
      });
      return { name, partitions: await Promise.all(answers) };
    });
    return { topics: await Promise.all(topics) };
  },
);

function answerToWire(
  answer: OffsetAnswer | undefined,
  { at, isCommitted }: { readonly at: Target; readonly isCommitted: boolean },
  call: KafkaCall,
): Omit<Partition, "partitionIndex"> {
  if (answer?.ok !== true) return { errorCode: errorOf(answer?.error, call) };
  const { offset, stableOffset, timestampMs = -1, recordEpoch: leaderEpoch } = answer.listed;
  const errorCode = KAFKA_ERRORS.NONE;
  const { localStartOffset = offset, endOffset = offset } = answer.status.archive ?? {};
  // Kafka names the last archived record, not the end. Epochs of these two offsets stay unknown.
  if (at === "latest-tiered") return { errorCode, offset: endOffset > offset ? endOffset - 1 : -1 };
  if (at === "earliest-local" && localStartOffset > offset)
    return { errorCode, offset: localStartOffset };
  // A search for a record that finds none has no timestamp. The answer then leaves out the offset,
  // which is sent as -1.
  const isRecord = typeof at === "object" || at === "newest";
  const isMissing = timestampMs === -1 || (isCommitted && offset >= stableOffset);
  if (isRecord && isMissing) return { errorCode };
  return { errorCode, timestamp: timestampMs, offset, leaderEpoch };
}

function errorOf(error: unknown, call: KafkaCall): number {
  const code = lookupErrorOf(error, call);
  const isUnknown =
    code === KAFKA_ERRORS.OFFSET_NOT_AVAILABLE && call.version < NOT_AVAILABLE_SINCE;
  return isUnknown ? KAFKA_ERRORS.LEADER_NOT_AVAILABLE : code;
}
