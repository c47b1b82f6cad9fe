import { type Acks, CodedError } from "@stratalog/base";
import {
  KAFKA_ERRORS,
  produceApi,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  compressionTypeOf,
  magicOf,
  totalBytesOf,
} from "@stratalog/record-batch";
import { RefusedRecords } from "@stratalog/services";
import { partitionErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler, noteTopic } from "../handler.ts";

type Request = RequestOf<typeof produceApi>;
type Partition = ResponseTo<typeof produceApi>["responses"][number]["partitionResponses"][number];

const ACKS: Readonly<Record<number, Acks>> = { [-1]: "all", 0: "none", 1: "leader" };
/** First version whose clients may send zstd. */
const ZSTD_SINCE = 7;
/** First version whose batches add their partition to their transaction (KIP-890). */
const JOINS_SINCE = 12;
/** Short, because an answer may have one for each record of a batch. */
const FAULT_MESSAGES = {
  "no-key": "a compacted topic needs a key",
  timestamp: "the timestamp is out of range",
} as const;

/** Why a batch does not reach the service, by Kafka's error. */
const REFUSALS = {
  INVALID_REQUIRED_ACKS: "acks must be -1, 0 or 1",
  INVALID_RECORD: "the records are not one batch of format 2",
  UNSUPPORTED_COMPRESSION_TYPE: "zstd needs a newer version of the request",
} as const;

/**
 * Appends batches. Each one reaches the service synchronously, so pipelined requests keep their
 * order.
 */
export const produceHandler = kafkaHandler(
  produceApi,
  "produce",
  async (request, call) => {
    const named = request.topicData.filter(({ partitionData }) => partitionData.length > 0);
    const topics = named.map(async ({ name, partitionData }) => {
      noteTopic(call, "produce", name);
      const partitions = partitionData.map(({ index, records }) => {
        return append({ request, topic: name, partition: index, records }, call);
      });
      return { name, partitionResponses: await Promise.all(partitions) };
    });
    const responses = await Promise.all(topics);
    if (request.acks !== 0) return { responses };
    // The client expects no answer. A closed connection is the only way to report an error.
    const hasFailed = responses.some(({ partitionResponses }) => {
      return partitionResponses.some(({ errorCode }) => errorCode !== KAFKA_ERRORS.NONE);
    });
    if (hasFailed) call.disconnect();
    return undefined;
  },
  // librdkafka compresses only when it finds version 0 in ApiVersions, but never uses version 0.
  { listedSince: 0, isPipelined: true },
);

async function append(
  {
    request,
    topic,
    partition,
    records,
  }: {
    readonly request: Request;
    readonly topic: string;
    readonly partition: number;
    readonly records: Uint8Array | null;
  },
  call: KafkaCall,
): Promise<Partition> {
  const acks = ACKS[request.acks];
  const refusal = refuse(request, records, call.version);
  const failed = { index: partition, baseOffset: -1 };
  if (acks === undefined || records === null || refusal !== undefined) {
    const code = refusal ?? "INVALID_REQUIRED_ACKS";
    call.logRefusal(`a batch for ${topic}/${partition} is refused: ${REFUSALS[code]}`);
    return { ...failed, errorCode: KAFKA_ERRORS[code] };
  }
  try {
    const timeoutMs = Math.min(Math.max(0, request.timeoutMs), call.timeoutMs);
    const joinsAs = call.version < JOINS_SINCE ? undefined : (request.transactionalId ?? undefined);
    const result = await call.services.produce.append(
      { topic, partition, batch: records, acks, timeoutMs, joinsAs },
      call.principal,
      call.backpressurePause,
    );
    const { baseOffset, logStartOffset, logAppendTimeMs = -1 } = result;
    return {
      index: partition,
      errorCode: KAFKA_ERRORS.NONE,
      baseOffset,
      logAppendTimeMs,
      logStartOffset,
    };
  } catch (error) {
    const errorMessage = CodedError.is(error) ? error.message : null;
    const faults = error instanceof RefusedRecords ? error.faults : [];
    const recordErrors = faults.map(({ index, fault }) => {
      return { batchIndex: index, batchIndexErrorMessage: FAULT_MESSAGES[fault] };
    });
    return { ...failed, errorCode: appendErrorOf(error, call), errorMessage, recordErrors };
  }
}

function appendErrorOf(error: unknown, call: KafkaCall): number {
  const code = partitionErrorOf(error, call);
  const { untimelyCount, maxBytes } = CodedError.from(error).details;
  if (untimelyCount !== undefined) return KAFKA_ERRORS.INVALID_TIMESTAMP;
  // The request is well formed; what is wrong with it is the batch.
  if (code === KAFKA_ERRORS.INVALID_REQUEST) return KAFKA_ERRORS.INVALID_RECORD;
  // Java's producer answers MESSAGE_TOO_LARGE by splitting to its `batch.size`. A batch with too many
  // records or decompressed bytes would come again as it is, so it gets an error that ends it.
  const isOwnLimit = code === KAFKA_ERRORS.MESSAGE_TOO_LARGE && maxBytes === undefined;
  return isOwnLimit ? KAFKA_ERRORS.RECORD_LIST_TOO_LARGE : code;
}

/** Kafka's error for an append that cannot be served; undefined for a valid one. */
function refuse(
  { acks }: Request,
  records: Uint8Array | null,
  version: number,
): keyof typeof REFUSALS | undefined {
  if (ACKS[acks] === undefined) return "INVALID_REQUIRED_ACKS";
  if (records === null || records.length < BATCH_HEADER_BYTES) return "INVALID_RECORD";
  // A batch that claims more bytes than were sent passes here; the partition refuses it.
  const isOneBatch =
    magicOf(records, 0) === BATCH_MAGIC && totalBytesOf(records, 0) >= records.length;
  if (!isOneBatch) return "INVALID_RECORD";
  if (version < ZSTD_SINCE && compressionTypeOf(records, 0) === "zstd") {
    return "UNSUPPORTED_COMPRESSION_TYPE";
  }
  return undefined;
}
