import { CodedError, formatBytes } from "@stratalog/base";
import type { RecordView } from "@stratalog/record-batch";
import {
  type PlacedRecord,
  payloadBytesOf,
  placeText,
  type PlaceInTopic,
  type RecordRow,
  recordRow,
} from "../core/record-row.ts";
import { BLOCK_BYTES_MAX, type OffsetSpan, readBlock, recordsWithin } from "./partition-read.ts";
import { decodeRecords } from "./schema-decoding.ts";

const LOADED_BYTES_MAX = 128 * 1024 * 1024;
/** Records that are this close are read together. */
const NEAR_OFFSETS = 100;
/** One read of this size has the rows of many small batches. */
const ROWS_BLOCK_BYTES = 64 * 1024;

/** The records at these places, in the same order. */
async function loadPlaces(
  topic: string,
  places: readonly PlaceInTopic[],
): Promise<readonly PlacedRecord[]> {
  const sorted = places.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset);
  const loaded = new Map<string, PlacedRecord>();
  let atHand = new Map<string, RecordView>();
  let problem: string | undefined;
  let sizeBytes = 0;
  for (const [index, place] of sorted.entries()) {
    const { partition, offset: start } = place;
    if (!atHand.has(placeText(place))) {
      const next = sorted[index + 1];
      const isDense = next?.partition === partition && next.offset - start < NEAR_OFFSETS;
      const block = await readBlock(
        topic,
        { partition, start, end: Infinity },
        isDense ? BLOCK_BYTES_MAX : 1,
      );
      atHand = new Map(
        block.records.map((each) => [placeText({ partition, offset: each.offset }), each]),
      );
      problem = block.problem;
    }
    const record = atHand.get(placeText(place));
    if (record === undefined) throw missing(start, problem);
    sizeBytes += payloadBytesOf(record);
    if (sizeBytes > LOADED_BYTES_MAX) {
      throw new CodedError(
        "MESSAGE_TOO_LARGE",
        `these records have over ${formatBytes(LOADED_BYTES_MAX)}; use strata replay`,
      );
    }
    loaded.set(placeText(place), detached(partition, record));
  }
  return places.flatMap((place) => loaded.get(placeText(place)) ?? []);
}

/** Like `loadPlaces`, with what their schemas make of them. */
export async function loadDecoded(
  topic: string,
  places: readonly PlaceInTopic[],
): Promise<readonly PlacedRecord[]> {
  return await decodeRecords(topic, await loadPlaces(topic, places));
}

/** The rows of places that are in the order of their offsets. Leaves out what cannot be read. */
export async function loadRows(
  topic: string,
  places: readonly PlaceInTopic[],
): Promise<readonly RecordRow[]> {
  const rows: RecordRow[] = [];
  for (const partition of new Set(places.map((place) => place.partition))) {
    const offsets = places
      .filter((place) => place.partition === partition)
      .map(({ offset }) => offset);
    const end = Math.max(...offsets) + 1;
    let readEnd = 0;
    for (const start of offsets) {
      if (start < readEnd) continue;
      const block = await readBlock(topic, { partition, start, end }, ROWS_BLOCK_BYTES).catch(
        (error: unknown) => CodedError.from(error),
      );
      if (block instanceof CodedError) {
        // The oldest records may have been deleted, while the later ones are still there.
        readEnd = Number(block.details["logStartOffset"] ?? end);
        continue;
      }
      const wanted = block.records.filter(({ offset }) => offsets.includes(offset));
      const decoded = await decodeRecords(topic, wanted);
      rows.push(...decoded.map((record) => recordRow(partition, record)));
      readEnd = block.end;
    }
  }
  return rows;
}

/** The first records of a span, with none left out. Empty when all are aborted or compacted. */
export async function readSome(topic: string, span: OffsetSpan): Promise<readonly PlacedRecord[]> {
  for (let { start } = span; start < span.end;) {
    const block = await readBlock(topic, { ...span, start });
    if (block.problem !== undefined) throw missing(start, block.problem);
    const records = recordsWithin(block, start, span.end);
    if (records.length > 0) return records.map((record) => detached(span.partition, record));
    start = block.end;
  }
  return [];
}

function missing(offset: number, problem: string | undefined): CodedError {
  if (problem !== undefined) return new CodedError("CORRUPT_BATCH", problem);
  return new CodedError("OFFSET_OUT_OF_RANGE", `there is no record at offset ${offset}`);
}

/** Copies the bytes: a view would take its whole block along to the page. */
function detached(partition: number, record: RecordView): PlacedRecord {
  const copy = (bytes: Uint8Array | null): Uint8Array | null => bytes?.slice() ?? null;
  const headers = record.headers.map(({ key, value }) => ({ key, value: copy(value) }));
  return { ...record, partition, key: copy(record.key), value: copy(record.value), headers };
}
