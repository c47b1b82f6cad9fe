import { fetchApi, KAFKA_ERRORS, NO_UUID, type ResponseTo } from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { compressionTypeOf, someBatch } from "@stratalog/record-batch";
import type { PolledResult, RackReader } from "@stratalog/services";
import { partitionErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../kafka-settings.ts";
import { visibleTopicName } from "../visible-topic.ts";
import { FetchSessions, TOPIC_IDS_SINCE } from "./fetch-session.ts";
import { fillerAt } from "./filler.ts";
import { readsCommitted } from "./isolation-level.ts";
import { RackReaders } from "./rack-readers.ts";

type Response = ResponseTo<typeof fetchApi>;
type Topic = Response["responses"][number];
type Partition = Topic["partitions"][number];

/** First version whose clients can read zstd. */
const ZSTD_SINCE = 10;
/** Bound for the records of one answer, which are in memory until they are sent. */
const ANSWER_BYTES_MAX = 8 * 1024 * 1024;

/** Reads records, and waits for them. */
export function fetchHandler(settings: KafkaSettings) {
  const sessions = new FetchSessions();
  const rackReaders = new RackReaders(settings);
  return kafkaHandler(fetchApi, "fetch", async (request, call): Promise<Response> => {
    // A plan is this request's use of a session, which remembers partitions between requests.
    const plan = sessions.begin(request, call);
    if ("errorCode" in plan) return { errorCode: plan.errorCode, responses: [] };
    try {
      if (call.isOverQuota) {
        // Clients accept an answer without partitions only when it has a throttle time.
        return {
          errorCode: KAFKA_ERRORS.NONE,
          sessionId: plan.sessionId,
          responses: [],
          throttleTimeMs: 1,
        };
      }
      // An answer holds at most a second of the quota, so that records flow without long gaps.
      const quotaBytes = call.services.quotas.perSecond(call.principal, "fetch");
      const isCommitted = readsCommitted(request);
      const rackReader = rackReaders.of(request.rackId, call);
      const limits = {
        isUncommitted: !isCommitted,
        minBytes: request.minBytes,
        maxBytes: Math.min(request.maxBytes, ANSWER_BYTES_MAX, quotaBytes),
        maxWaitMs: request.maxWaitMs,
        rackReader,
        signal: call.signal,
      };
      const results = await plan.poll.poll(limits, plan.answer);
      return {
        errorCode: KAFKA_ERRORS.NONE,
        sessionId: plan.sessionId,
        responses: byTopic(
          results,
          (result) =>
            (rackReader && backToLeader(result, rackReader, call)) ??
            partitionToWire(result, isCommitted, call),
        ),
      };
    } finally {
      plan.end();
    }
  });
}

/** Groups results by topic in their order, as clients expect each topic once. */
function byTopic(
  results: readonly PolledResult[],
  toWire: (result: PolledResult) => Partition,
): readonly Topic[] {
  const topics = new Map<string, Topic & { readonly partitions: Partition[] }>();
  for (const result of results) {
    const key = `${result.topic}/${result.topicId}`;
    const topicId = result.topicId === "" ? NO_UUID : result.topicId;
    const topic = topics.getOrInsert(key, { topic: result.topic, topicId, partitions: [] });
    topic.partitions.push(toWire(result));
  }
  return [...topics.values()];
}

/**
 * Older clients stay with a follower for minutes after NOT_LEADER_OR_FOLLOWER. So a client that
 * repeats a refused fetch gets the leader as its preferred replica. The error comes in between,
 * because only that makes a client refresh its metadata.
 */
function backToLeader(
  result: PolledResult,
  reader: RackReader,
  call: KafkaCall,
): Partition | undefined {
  if (!("error" in result) || result.error.code !== "NOT_LEADER") return undefined;
  if (!reader.mayRedirect) return undefined;
  const { metadata, leaders, brokerId } = call.services;
  const name = visibleTopicName(result.topicId, call) ?? result.topic;
  const group = topicByName(metadata.image, name)?.partitions[result.partition]?.group;
  const leader = group === undefined ? undefined : leaders.leaderOf(group)?.leader;
  if (leader === undefined || leader === brokerId) return undefined;
  if (!reader.isRefusedAgain(String(group), result.offset)) return undefined;
  return { ...failedPartition(result, KAFKA_ERRORS.NONE), preferredReadReplica: leader };
}

function partitionToWire(result: PolledResult, isCommitted: boolean, call: KafkaCall): Partition {
  if ("error" in result) return failedPartition(result, errorOf(result, result.error, call));
  const { batches, bounds, release, nextOffset, holeEpoch, readReplica } = result.result;
  const { highWatermark, stableOffset, logStartOffset } = bounds;
  if (release !== undefined) call.onSent(release);
  if (
    call.version < ZSTD_SINCE &&
    someBatch(batches, (bytes, position) => compressionTypeOf(bytes, position) === "zstd")
  ) {
    return failedPartition(result, KAFKA_ERRORS.UNSUPPORTED_COMPRESSION_TYPE);
  }
  // After batches a hole waits for the next fetch, which may get past it without a filler.
  const isOnlyHole = holeEpoch !== undefined && batches.length === 0;
  return {
    partitionIndex: result.partition,
    errorCode: KAFKA_ERRORS.NONE,
    highWatermark,
    lastStableOffset: stableOffset,
    logStartOffset,
    // Aborted batches are left out of a committed read, so the client has nothing to filter.
    abortedTransactions: isCommitted ? [] : null,
    preferredReadReplica: readReplica ?? -1,
    records: isOnlyHole ? [fillerAt(nextOffset - 1, holeEpoch)] : batches,
  };
}

function failedPartition({ partition }: PolledResult, errorCode: number): Partition {
  const bounds = { highWatermark: -1, lastStableOffset: -1, logStartOffset: -1 };
  const nothing = { abortedTransactions: [], records: [] };
  return { partitionIndex: partition, errorCode, ...bounds, ...nothing };
}

function errorOf({ topicId }: PolledResult, error: unknown, call: KafkaCall): number {
  const isById = call.version >= TOPIC_IDS_SINCE;
  const isKnown = visibleTopicName(topicId, call) !== undefined;
  return isById && !isKnown ? KAFKA_ERRORS.UNKNOWN_TOPIC_ID : partitionErrorOf(error, call);
}
