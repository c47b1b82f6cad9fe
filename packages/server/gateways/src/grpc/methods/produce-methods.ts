import { present } from "@stratalog/base";
import { FailedConditions, KnownMessageIds } from "@stratalog/key-index";
import { QUEUES_PER_TOPIC_MAX } from "@stratalog/metadata";
import {
  type AppendResult,
  acksFromWire,
  type BatchAppend,
  checkCount,
  conditionsFromWire,
  epochFromWire,
  type Input,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  type ProduceRequest,
  type ProduceStreamResponse,
  recordFromWire,
  type Contract,
  safeInteger,
  toWireError,
} from "@stratalog/protocol";
import { batchOfRecords, recordCountOf } from "@stratalog/record-batch";
import { type ProduceOptions, type AppendOutcome, ProduceSession } from "@stratalog/services";
import { importedQueueOf } from "./imported-queues.ts";
import {
  localized,
  type MethodEnvironment,
  type OpenStream,
  type ServiceMethods,
  stream,
  unary,
} from "./method.ts";

/** How long an append may take. */
export const APPEND_TIMEOUT_MS = { name: "timeout_ms", absent: 30_000, min: 1, max: 300_000 };
/** Batches of a message up to this size are never copied; see `ownBytes`. */
const SMALL_MESSAGE_BYTES = 16 * 1024;
const APPENDS = { name: "appends", min: 1, max: 1_024 };
const IMPORTED_BATCHES = { name: "batches", min: 0, max: 100_000 };
const IMPORTED_QUEUES = { name: "queues", min: 0, max: QUEUES_PER_TOPIC_MAX };
const RECORDS = { name: "records", min: 1, max: 10_000 };
const KEYED_RECORDS = { ...RECORDS, name: "keyed_records" };
const SCOPED_RECORDS = { name: "record_indexes of id_scopes", min: 1, max: 10_000 };
const SCOPE_KEYS = { name: "keys of id_scopes", min: 1, max: 10_000 };

/** The methods of stratalog.v1.ProduceService. */
export function produceMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["ProduceService"]> {
  const { produce, quotas } = environment.services;
  return {
    produceStream: stream((open: OpenStream<ProduceStreamResponse>) => {
      const { timers, produceLimits } = environment;
      const session = new ProduceSession({
        service: produce,
        principal: open.principal,
        timers,
        ...(produceLimits && { limits: produceLimits }),
        stream: {
          get isWritable() {
            return open.isWritable;
          },
          send: (outcomes, throttleMs) => {
            const results = outcomes.map((one) => resultOf(environment, one));
            open.write({ results, throttleMs });
          },
          setReading: (isReading) => open.setReading(isReading),
          end: () => open.end(),
        },
      });
      return {
        onMessage: ({ appends }) => {
          checkCount(appends, APPENDS);
          quotas.chargeRequest(open.principal, "produce");
          for (const append of appends) pushInto(session, append);
        },
        onWritable: () => session.onWritable(),
        onEnd: () => session.end(),
        onClose: () => session.close(),
      };
    }),
    importBatches: unary(async ({ topic, partition, batches, queues, ...offsets }, call) => {
      checkCount(batches, IMPORTED_BATCHES);
      checkCount(queues, IMPORTED_QUEUES);
      const expectedOffset = offsetFromWire(offsets.expectedOffset, "expected_offset");
      const nextOffset = offsetFromWire(offsets.nextOffset, "next_offset");
      const range = { topic, partition, expectedOffset, batches, nextOffset };
      await produce.import({ ...range, queues: queues.map(importedQueueOf) }, call);
      return {};
    }),
    produce: unary(async (request, call) => {
      const { batch, key } = contentOf(request, environment.clock.wallMs());
      const options = appendOptions(request);
      const timeoutMs = Math.min(options.timeoutMs, call.timeoutMs);
      const { topic } = request;
      const partition =
        key === undefined ? request.partition : produce.partitionFor(topic, key, call.principal);
      const place = { ...options, timeoutMs, topic, partition };
      const result = await produce.appendWhenRoom({ ...place, batch }, call.principal);
      return { ...result, partition, recordCount: recordCountOf(batch, 0) };
    }),
  };
}

/** The batch that a request has, or one of its records. */
function contentOf(
  request: ProduceRequest,
  nowMs: number,
): { readonly batch: Uint8Array; readonly key?: Uint8Array | undefined } {
  if (request.batch.length === 0) {
    const { given, key } = recordsOf(request);
    return { batch: batchOfRecords(given.map((record) => recordFromWire(record, nowMs))), key };
  }
  if (request.records.length + request.keyedRecords.length === 0) return { batch: request.batch };
  throw invalidRequest("set only one of batch, records and keyed_records");
}

/**
 * The records of a request, and the key that chooses their partition if the caller does not. Keys
 * that differ are refused even within one partition, so that success never depends on their hashes.
 */
function recordsOf({ partition, records, keyedRecords }: ProduceRequest): {
  readonly given: ProduceRequest["records"];
  readonly key?: Uint8Array;
} {
  if (keyedRecords.length === 0) {
    checkCount(records, RECORDS);
    return { given: records };
  }
  checkCount(keyedRecords, KEYED_RECORDS);
  if (records.length > 0 || partition !== 0) {
    throw invalidRequest("set either keyed_records, or partition and records");
  }
  const keys = keyedRecords.map(({ key }, at) => {
    if (key !== undefined) return key;
    const advice = "give it one, such as a random id, or use partition and records";
    throw invalidRequest(`keyed_records[${at}] has no key: ${advice}`);
  });
  const key = present(keys[0], "the first key");
  const other = keys.findIndex((each) => Buffer.compare(each, key) !== 0);
  if (other < 0) return { given: keyedRecords, key };
  const advice = "send one request for each key";
  throw invalidRequest(`keyed_records[${other}] has another key than the first record: ${advice}`);
}

/** Appends a batch. An invalid append gets its own error and does not affect the others. */
function pushInto(session: ProduceSession, append: BatchAppend): void {
  const correlation = safeInteger(append.correlation, "correlation");
  try {
    const { topic, partition, topicId } = append;
    const { acks, timeoutMs, expectedOffset, leaderEpoch } = appendOptions(append);
    const { expected, conditions } = conditionsFromWire(append);
    const batch = ownBytes(append.batch);
    session.push({
      topic,
      partition,
      topicId,
      acks,
      timeoutMs,
      expectedOffset,
      expected,
      conditions,
      checksIds: checksIds(append),
      idScopes: idScopesOf(append),
      leaderEpoch,
      batch,
      correlation,
    });
  } catch (error) {
    session.refuse(correlation, error);
  }
}

/** A client that takes one id under several keys for one message would drop the other records. */
function checksIds({ checkMessageIds, idsByKey }: BatchAppend): boolean {
  if (!checkMessageIds || idsByKey) return checkMessageIds;
  throw invalidRequest(
    "this client is too old to send message ids: upgrade its SDK to 0.11.0 or later, " +
      "or set ids_by_key with check_message_ids",
  );
}

function idScopesOf({ idScopes }: BatchAppend): ProduceOptions["idScopes"] {
  if (idScopes.length === 0) return undefined;
  checkCount(
    idScopes.flatMap(({ recordIndexes }) => recordIndexes),
    SCOPED_RECORDS,
  );
  checkCount(
    idScopes.flatMap(({ keys }) => keys),
    SCOPE_KEYS,
  );
  return idScopes;
}

/**
 * A batch is a view of its message and outlives it. A batch much smaller than its message is
 * copied; otherwise a few bytes would keep megabytes alive that no budget counts.
 */
function ownBytes(batch: Uint8Array): Uint8Array {
  const messageBytes = batch.buffer.byteLength;
  const isWorthItsMessage = messageBytes <= SMALL_MESSAGE_BYTES || batch.length * 2 >= messageBytes;
  return isWorthItsMessage ? batch : Buffer.from(batch);
}

function appendOptions(
  wire: Pick<ProduceRequest, "acks" | "timeoutMs" | "expectedOffset"> & { leaderEpoch?: number },
): Omit<ProduceOptions, "topic" | "partition"> {
  const { expectedOffset } = wire;
  const leaderEpoch = epochFromWire(wire.leaderEpoch, "leader_epoch");
  return {
    acks: acksFromWire(wire.acks),
    timeoutMs: numberFromWire(wire.timeoutMs, APPEND_TIMEOUT_MS),
    expectedOffset:
      expectedOffset === undefined ? undefined : offsetFromWire(expectedOffset, "expected_offset"),
    leaderEpoch,
  };
}

function resultOf(environment: MethodEnvironment, outcome: AppendOutcome): Input<AppendResult> {
  const { correlation } = outcome;
  if ("result" in outcome) return { correlation, ...outcome.result };
  const { error } = outcome;
  const known = error instanceof KnownMessageIds ? error : undefined;
  const failed = error instanceof FailedConditions ? error.failed : known?.failed;
  return {
    correlation,
    baseOffset: -1,
    error: toWireError(localized(environment, error)),
    knownIds: Array.from(known?.offsets ?? [], ([recordIndex, offset]) => ({
      recordIndex,
      offset,
    })),
    // Without it, the SDK of 0.11.0 reads the originals to compare their keys itself.
    keysCompared: known && true,
    failedConditions: Array.from(failed ?? [], ([conditionIndex, actual]) => {
      return { conditionIndex, actualRevision: actual === "none" ? undefined : actual };
    }),
  };
}
