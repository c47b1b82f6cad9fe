import { CodedError, decodeBase64, encodeBase64, encodeUtf8, present } from "@stratalog/base";
import type { TopicDescription } from "@stratalog/protocol";
import { inWorker } from "../browser/worker-client.ts";
import { totalOf } from "../core/count-text.ts";
import { hasSchemaId, type PlacedRecord } from "../core/record-row.ts";
import { callApi } from "./api.ts";
import { offsetAnswers, placesOf } from "./offsets.ts";

/** The most that a broker returns in one call. */
const PAGE_RECORDS = 10_000;
const PAGE_BYTES = 4 * 1024 * 1024;

const PAGE_ENTITIES = 50;
/** A search for a rare prefix pauses after so many calls that end inside a partition. */
const SHORT_ANSWERS_MAX = 20;

/** The newest records of a key, oldest first. */
export interface NewestRecords {
  readonly records: readonly PlacedRecord[];
  /** Undefined when the key has no events, or was deleted. */
  readonly revision: number | undefined;
  /** Undefined when the key has no earlier record. */
  readonly nextOffset: number | undefined;
}

export function hasReadyIndex({ keyIndex }: TopicDescription): boolean {
  return keyIndex === "KEY_INDEX_STATE_READY";
}

/** Adds a page of the records before `later`, by the topic's key index. */
export async function readKeyBack(
  topic: string,
  key: Uint8Array,
  later: NewestRecords | undefined,
): Promise<NewestRecords> {
  const { partition, records, revision, nextOffset } = await callApi("read", {
    topic,
    key: encodeBase64(key),
    backwards: true,
    fromOffset: later?.nextOffset,
    maxRecords: PAGE_RECORDS,
    maxBytes: PAGE_BYTES,
  });
  const added = records.toReversed().map(({ offset, timestampMs = -1, value, headers }) => {
    const own = headers.map((header) => ({ key: header.key, value: bytesOf(header.value) }));
    return { partition, offset, timestampMs, key, value: bytesOf(value), headers: own };
  });
  const decoded = added.some(hasSchemaId) ? await inWorker("decode", topic, added) : added;
  return {
    records: [...decoded, ...(later?.records ?? [])],
    // The revision of a later call could name an event that is not among these.
    revision: later === undefined ? revision : later.revision,
    nextOffset,
  };
}

/** An entity in the list of a topic. */
export interface EntityRow {
  readonly key: Uint8Array;
  readonly partition: number;
  readonly revision: number;
  readonly timestampMs: number;
}

/** A page of a topic's entities from a cursor on. `next` is empty after the last page. */
export async function loadEntities(topic: string, prefix: string, from: string) {
  const rows: EntityRow[] = [];
  const request = { topic, prefix: encodeBase64(encodeUtf8(prefix)) };
  const partitions = new Set<number>();
  let [next, callCount] = [from, 0];
  do {
    const maxEntities = PAGE_ENTITIES - rows.length;
    const page = await callApi("list", { ...request, maxEntities, cursor: next });
    for (const { key, ...entity } of page.entities) {
      rows.push({ ...entity, key: present(decodeBase64(key), "a key"), partition: page.partition });
    }
    partitions.add(page.partition);
    next = page.nextCursor;
  } while (
    next !== "" &&
    rows.length < PAGE_ENTITIES &&
    ++callCount < partitions.size + SHORT_ANSWERS_MAX
  );
  return { rows, next };
}

/** The bytes of a key that a URL has as hex. */
export function keyOfHex(hex: string): Uint8Array {
  if (!/^(?:[\da-f]{2})*$/i.test(hex))
    throw new CodedError("INVALID_REQUEST", "keyhex is not valid hexadecimal");
  return Uint8Array.from(hex.match(/../g) ?? [], (digits) => Number.parseInt(digits, 16));
}

/** The share of a topic's offsets that its leaders have indexed, from 0 to 1. */
export async function indexedShare(topic: string): Promise<number> {
  const answers = await offsetAnswers(await placesOf([topic]), "earliest");
  const above = (field: "indexedOffset" | "highWatermark"): number =>
    totalOf(answers, ({ offset, index }) => Math.max(0, (index?.[field] ?? 0) - offset));
  return above("indexedOffset") / Math.max(1, above("highWatermark"));
}

function bytesOf(base64: string | undefined): Uint8Array | null {
  if (base64 === undefined) return null;
  return present(decodeBase64(base64), "bytes in base64");
}
