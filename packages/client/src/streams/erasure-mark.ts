import { ERASE_HEADER } from "@stratalog/record-batch";
import type { Cluster } from "../connection/cluster.ts";
import { type SendResult, StoredPlace } from "../core/send-result.ts";
import { bytes } from "../core/serdes/serde.ts";
import { readKey } from "../fetch/read-key.ts";
import { encodeHeaders, type RecordContent } from "../produce/producer-record.ts";

const PAGE_RECORDS = 100;
const SERDES = { key: bytes, value: bytes };

/** Makes a tombstone an erasure mark. */
export function asErasureMark<Value>(
  tombstone: RecordContent<Uint8Array, Value>,
): RecordContent<Uint8Array, Value> {
  const header = { key: ERASE_HEADER, value: new Uint8Array() };
  return { ...tombstone, headers: [...encodeHeaders(tombstone.headers ?? []), header] };
}

/**
 * The place of a key's newest erasure mark, if it has one. A mark below `sinceOffset` is from an
 * earlier erasure, so it counts only if the key has no later record.
 */
export async function findErasureMark(
  { cluster, topic }: { readonly cluster: Cluster; readonly topic: string },
  { key, sinceOffset }: { readonly key: Uint8Array; readonly sinceOffset: number },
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
      if (mark.position < sinceOffset && !isNewest) return undefined;
      return new StoredPlace(topic, mark.partition, mark.position, origin);
    }
    fromOffset = page.nextOffset;
  } while (fromOffset !== undefined);
  return undefined;
}
