import { TOMBSTONE_CHECK_LEVEL } from "@stratalog/metadata";
import type { FetchResult, OffsetTarget } from "@stratalog/partition";
import {
  checkCount,
  type ConsumeResponse,
  epochFromWire,
  type FetchRequest,
  type FetchResponse,
  type Input,
  invalidRequest,
  numberFromWire,
  type OffsetAnswer as WireAnswer,
  type OffsetQuery as WireQuery,
  offsetFromWire,
  recordToWire,
  type Contract,
  toWireError,
} from "@stratalog/protocol";
import type { Call, OffsetAnswer, RecordsFetch } from "@stratalog/services";
import { archiveToWire } from "./archive-methods.ts";
import { ConsumeCall } from "./consume-call.ts";
import {
  localized,
  type MethodEnvironment,
  type OpenStream,
  type ServiceMethods,
  stream,
  unary,
} from "./method.ts";
import { leaderOfOnlyPartition } from "./partition-answers.ts";

const BYTES_MAX = 8 * 1024 * 1024;
/** The limits of one answer, in records and in bytes. */
export const MAX_RECORDS = { name: "max_records", absent: 500, min: 1, max: 10_000 };
export const MAX_BYTES = { name: "max_bytes", absent: 1024 * 1024, min: 1, max: BYTES_MAX };
const MIN_BYTES = { name: "min_bytes", absent: 1, min: 1, max: BYTES_MAX };
const MAX_WAIT_MS = { name: "max_wait_ms", absent: 0, min: 0, max: 300_000 };
const QUERIES = { name: "queries", min: 1, max: 1_000 };
/** Reserve for sending the answer before the client's deadline. */
const DEADLINE_MARGIN_MS = 50;

/** The methods of stratalog.v1.FetchService. */
export function fetchMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["FetchService"]> {
  const { fetch } = environment.services;
  return {
    consume: stream((open: OpenStream<ConsumeResponse>) => new ConsumeCall(environment, open)),
    fetch: unary(async (request, call) => {
      const asked = recordsFetch(request, call);
      if (request.wholeBatches) {
        const read = await fetch.fetchBatches(asked, call.principal);
        return { batches: read.batches, ...positionOf(read) };
      }
      const read = await fetch.fetchRecords(asked, call.principal);
      return { records: read.records.map(recordToWire), ...positionOf(read) };
    }),
    listOffsets: { ...offsetListing(environment), leaderIn: leaderOfOnlyPartition },
  };
}

function offsetListing(
  environment: MethodEnvironment,
): ServiceMethods<Contract["FetchService"]>["listOffsets"] {
  return unary(async ({ queries }, call) => {
    checkCount(queries, QUERIES);
    const offsetQueries = queries.map(({ topic, partition, ...query }) => {
      return { topic, partition, at: targetOf(query) };
    });
    const answers = await environment.services.offsets.list(offsetQueries, call.principal);
    return {
      answers: answers.map((answer, index) => {
        const { topic = "", partition = 0, missesNone = false } = queries[index] ?? {};
        return { topic, partition, ...answerOf(environment, answer), missesNone };
      }),
    };
  });
}

function recordsFetch(request: FetchRequest, call: Call): RecordsFetch {
  const { topic, partition } = request;
  const leaderEpoch = epochFromWire(request.leaderEpoch, "leader_epoch");
  const leftMs = Math.max(0, call.timeoutMs - DEADLINE_MARGIN_MS);
  return {
    topic,
    partition,
    offset: offsetFromWire(request.offset, "offset"),
    maxRecords: numberFromWire(request.maxRecords, MAX_RECORDS),
    maxBytes: numberFromWire(request.maxBytes, MAX_BYTES),
    minBytes: numberFromWire(request.minBytes, MIN_BYTES),
    maxWaitMs: Math.min(numberFromWire(request.maxWaitMs, MAX_WAIT_MS), leftMs),
    ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
    isUncommitted: request.uncommitted,
    signal: call.signal,
  };
}

function positionOf({
  nextOffset,
  abortedCount,
  bounds,
}: Pick<FetchResult, "nextOffset" | "abortedCount" | "bounds">): Input<FetchResponse> {
  const { oldestOpen: openTransaction, ...ends } = bounds;
  return { nextOffset, abortedCount, openTransaction, ...ends };
}

function targetOf(query: Omit<WireQuery, "topic" | "partition">): OffsetTarget {
  if (query.earliest !== undefined) return "earliest";
  if (query.latest !== undefined) return "latest";
  if (query.stable !== undefined) return "stable";
  const { timestampMs, missesNone } = query;
  if (timestampMs === undefined)
    throw invalidRequest("a query needs earliest, latest, stable or a time");
  if (Number.isSafeInteger(timestampMs) && timestampMs >= 0) return { timestampMs, missesNone };
  throw invalidRequest(`timestamp_ms is ${timestampMs}; it may be 0 to 2^53 - 1`);
}

function answerOf(environment: MethodEnvironment, answer: OffsetAnswer): Input<WireAnswer> {
  if (!answer.ok) return { offset: -1, error: toWireError(localized(environment, answer.error)) };
  const { compaction, sizeBytes, abortedTransactionCount } = answer.status;
  const { listed, oldestOpen: openTransaction, index } = answer;
  const archive = archiveToWire(answer.status);
  const { featureLevel } = environment.services.metadata.image;
  const found = {
    ...listed,
    openTransaction,
    abortedTransactionCount,
    index,
    archive,
    tombstonesRemovedBelow:
      featureLevel >= TOMBSTONE_CHECK_LEVEL ? listed.tombstonesRemovedBelow : undefined,
  };
  if (compaction === undefined) return found;
  const { progress, ...figures } = compaction;
  const progressPercent = progress === undefined ? undefined : Math.floor(100 * progress);
  return { ...found, compaction: { ...figures, sizeBytes, progressPercent } };
}
