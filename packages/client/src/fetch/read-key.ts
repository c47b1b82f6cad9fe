import { CodedError, SUBCODE } from "@stratalog/base";
import type { ReadStreamResponse } from "@stratalog/protocol";
import { openBatch, partitionOfKey, validateBatch } from "@stratalog/record-batch";
import { asBuffer } from "../runtime/as-buffer.ts";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { BatchReader } from "./core/batch-reader.ts";
import type { ConsumedRecord, ConsumerSerdes, RecordOrigin } from "../core/consumed-record.ts";
import type { Origin } from "../core/origin.ts";
import { awaitLeader, forgetLeader } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { pooledUtf8 } from "../produce/field-encoding.ts";
import { answerTimeoutMs, type Outcome, retryUntil } from "../connection/retry-until.ts";
import { askInTurn } from "./long-pages.ts";

/** One request for the records of a key. */
export interface KeyQuery<Key, Value> {
  readonly topic: string;
  readonly key: Uint8Array;
  readonly backwards?: boolean;
  readonly fromOffset?: number | undefined;
  /** A request for more than `FIRST_PAGE_RECORDS` waits for a slot at the leader. */
  readonly maxRecords?: number;
  readonly maxBytes?: number | undefined;
  /** Asks for `liveOffset`. */
  readonly findsDeletion?: boolean;
  /** Asks to begin at the newest tombstone. */
  readonly skipsDeleted?: boolean;
  readonly serdes: ConsumerSerdes<Key, Value>;
  readonly signal: AbortSignal | undefined;
}

/** The answer to one request. */
export interface KeyPage<Key, Value> {
  /** In the direction of the read. */
  readonly records: readonly ConsumedRecord<Key, Value>[];
  readonly revision: number | "none";
  /** Undefined when the key has no further record. */
  readonly nextOffset: number | undefined;
  /** The end of the partition, as the read saw it. */
  readonly endOffset: number;
  /** The page's records below it are deleted. Only with `findsDeletion`. */
  readonly liveOffset?: number | undefined;
  readonly origin?: Origin | undefined;
}

/** A read begins with a page of this size, so that a short history never waits for long ones. */
export const FIRST_PAGE_RECORDS = 256;
const PAGE_RECORDS_MAX = 10_000;
/** Requests to a leader that does not know the topic's index, which the client has seen. */
const EARLY_ATTEMPTS_MAX = 10;
const STORED_BATCH = {
  maxBytes: Number.MAX_SAFE_INTEGER,
  sparseBatches: "accept",
  // A stored batch may have flags that no producer may set.
  controlBatches: "accept",
} as const;
const WHOLE_BATCH = { from: 0, to: Infinity };

/** The bytes of a key. Throws INVALID_REQUEST for what is neither text nor bytes. */
export function streamKey(key: string | Uint8Array): Uint8Array {
  if (typeof key === "string") return pooledUtf8(key);
  if (ArrayBuffer.isView(key)) return key;
  throw new CodedError(
    "INVALID_REQUEST",
    `the key of a stream must be a string or bytes, not ${typeof key}`,
  );
}

/** Asks the leader of a key's partition, for at most the request timeout once it has a slot. */
export async function readKey<Key, Value>(
  cluster: Cluster,
  query: KeyQuery<Key, Value>,
): Promise<KeyPage<Key, Value>> {
  const { topic, key, backwards, fromOffset, maxBytes, serdes, signal } = query;
  const maxRecords = Math.min(query.maxRecords ?? Infinity, PAGE_RECORDS_MAX);
  const timeLeft = cluster.timeLeft();
  let queuedMs = 0;
  let origin: Origin | undefined;
  const limits = { backoff: LEADER_BACKOFF, leftMs: () => timeLeft() + queuedMs, signal };
  const send = async (attempt: number): Promise<Outcome<ReadStreamResponse>> => {
    const known = await cluster.topicWith(topic, { keyIndex: true }, signal);
    const { leaders, topicId } = known;
    origin = known.origin;
    const partition = partitionOfKey(key, leaders.length);
    const leader = await cluster.leader(topic, partition, limits);
    const request = {
      topic,
      topicId,
      key,
      backwards,
      fromOffset,
      maxRecords,
      maxBytes,
      wholeBatches: true,
      findDeletion: query.findsDeletion,
      skipDeleted: query.skipsDeleted,
    };
    const timeoutMs = answerTimeoutMs(attempt, limits.leftMs());
    try {
      const reading = leader.call("StreamService", "read", request, {
        timeoutMs,
        totalMs: limits.leftMs(),
        signal,
      });
      return { ok: true, value: await awaitLeader(cluster, [{ topic, partition }], reading) };
    } catch (thrown) {
      cluster.scope.check(signal);
      const error = CodedError.from(thrown);
      const isEarly = error.details["subcode"] === SUBCODE.settingMissing;
      if (!error.retriable && !(isEarly && attempt < EARLY_ATTEMPTS_MAX)) throw error;
      forgetLeader(cluster, { topic, partition }, error);
      return { ok: false, error };
    }
  };
  const answer = await retryUntil(cluster, limits, async (attempt) => {
    if (attempt > 1) await cluster.refresh([topic], signal);
    if (maxRecords <= FIRST_PAGE_RECORDS) return await send(attempt);
    return await askInTurn(cluster, query, (excusedMs) => {
      queuedMs += excusedMs;
      return send(attempt);
    });
  });
  const { partition, batches, revision, nextOffset, endOffset, liveOffset } = answer;
  const records = batches.flatMap((batch) => {
    const ascending = recordsIn(batch, { topic, partition, serdes });
    return backwards === true ? ascending.toReversed() : ascending;
  });
  return { records, revision: revision ?? "none", nextOffset, endOffset, liveOffset, origin };
}

function recordsIn<Key, Value>(batch: Uint8Array, origin: RecordOrigin<Key, Value>) {
  const validation = validateBatch(batch, STORED_BATCH);
  const opened = validation.ok ? openBatch(asBuffer(batch)) : validation;
  if (!opened.ok) {
    const { topic, partition } = origin;
    const message = `a batch of ${topic}/${partition} cannot be read: ${opened.message}`;
    throw new CodedError(opened.code, message, { details: { topic, partition } });
  }
  const reader = new BatchReader(origin, { ...WHOLE_BATCH, cursor: opened.cursor });
  const records: ConsumedRecord<Key, Value>[] = [];
  for (let record; (record = reader.next()) !== undefined;) records.push(record);
  return records;
}
