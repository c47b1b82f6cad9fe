import { CodedError, decodeUtf8 } from "@stratalog/base";
import { ERASE_HEADER } from "@stratalog/record-batch";
import type { Cluster } from "../connection/cluster.ts";
import { type SendResult, StoredPlace } from "../core/send-result.ts";
import { bytes } from "../core/serdes/serde.ts";
import { AS_STORED } from "../fetch/core/batch-size.ts";
import { readKey } from "../fetch/read-key.ts";
import { encodeHeaders, type RecordContent } from "../produce/producer-record.ts";
import { TopicReader } from "../replay/topic-reader.ts";

const PAGE_RECORDS = 100;
const SERDES = { key: bytes, value: bytes };

/** Makes a tombstone an erasure mark. */
export function asErasureMark<Value>(
  tombstone: RecordContent<Uint8Array, Value>,
): RecordContent<Uint8Array, Value> {
  const header = { key: ERASE_HEADER, value: new Uint8Array() };
  const own = encodeHeaders(tombstone.headers ?? []).filter(({ key }) => key !== ERASE_HEADER);
  return { ...tombstone, headers: [...own, header] };
}

/**
 * Throws WRONG_EXPECTED_REVISION for a key without any record, whose erasure would be confirmed
 * while the intended one is not made. A deleted or erased entity still has its tombstone or mark.
 * `earlier` resolves when the caller's earlier writes have ended, which may create the entity.
 */
export async function checkEverStored(
  { cluster, topic }: { readonly cluster: Cluster; readonly topic: string },
  key: Uint8Array,
  signal: AbortSignal | undefined,
  earlier?: Promise<void>,
): Promise<void> {
  const query = { topic, key, backwards: true, maxRecords: 1, signal, serdes: SERDES };
  if ((await readKey(cluster, query)).records.length > 0) return;
  if (earlier !== undefined)
    return await earlier.then(() => checkEverStored({ cluster, topic }, key, signal));
  const message =
    `${topic} has no record with this key, so nothing was erased: check the key, or expect ` +
    '"any" if the entity need not exist';
  const details = { key: decodeUtf8(key), expectedRevision: "some", actualRevision: "none" };
  throw new CodedError("WRONG_EXPECTED_REVISION", message, { details });
}

/**
 * The place of a key's newest erasure mark, if it has one. A mark before the transaction at
 * `idOffset` is from an earlier erasure, so it counts only if the key has no later record.
 */
export async function findErasureMark(
  { cluster, topic }: { readonly cluster: Cluster; readonly topic: string },
  { key, idOffset }: { readonly key: Uint8Array; readonly idOffset: number },
  signal: AbortSignal | undefined,
): Promise<SendResult | undefined> {
  const { origin } = await cluster.topic(topic, signal);
  const query = { topic, key, backwards: true, maxRecords: PAGE_RECORDS, signal, serdes: SERDES };
  let fromOffset: number | undefined;
  do {
    const page = await readKey(cluster, { ...query, fromOffset });
    const mark = page.records.find(
      ({ valueBytes, headers }) =>
        valueBytes === null && headers.some((h) => h.key === ERASE_HEADER),
    );
    if (mark !== undefined) {
      const isNewest = fromOffset === undefined && mark === page.records[0];
      const place = new StoredPlace(topic, mark.partition, mark.position, origin);
      if (isNewest || mark.position >= idOffset) return place;
      return idOffset < (await transactionEnd(cluster, place, signal)) ? place : undefined;
    }
    fromOffset = page.nextOffset;
  } while (fromOffset !== undefined);
  return undefined;
}

/** The offset after a mark's transaction. One that erases is stored as a batch of its own. */
async function transactionEnd(
  cluster: Cluster,
  { topic, partition, offset }: SendResult,
  signal: AbortSignal | undefined,
): Promise<number> {
  const range = { topic, partitions: [partition], from: { offset }, ...(signal && { signal }) };
  const reader = new TopicReader(cluster, range, { scope: cluster.scope });
  const batch = await reader.nextStored(AS_STORED).finally(() => reader.scope.close());
  // A later erasure may have removed the mark meanwhile.
  return batch?.from === Number(offset) ? batch.end : 0;
}
