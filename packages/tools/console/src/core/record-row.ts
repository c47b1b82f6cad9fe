import { type DeadLetter, readDeadLetter } from "@stratalog/client";
import { type RecordView, schemaFrameOf } from "@stratalog/record-batch";
import type { DecodedPart } from "@stratalog/schemas";
import { unframed } from "./byte-content.ts";
import { type Preview, previewOf } from "./byte-text.ts";

const KEY_PREVIEW_BYTES = 80;
const VALUE_PREVIEW_BYTES = 240;

/** Where a record is in its topic. */
export interface PlaceInTopic {
  readonly partition: number;
  readonly offset: number;
}

/** A record, and what a schema registry makes of those parts that have an id. */
export interface DecodedRecord extends RecordView {
  readonly decoded?: {
    readonly key: DecodedPart | undefined;
    readonly value: DecodedPart | undefined;
  };
}

/** A whole record. */
export type PlacedRecord = DecodedRecord & PlaceInTopic;

/** What a list keeps of a record. It holds none of the batch's bytes. */
export interface RecordRow extends PlaceInTopic {
  readonly timestampMs: number;
  readonly key: Preview;
  readonly value: Preview;
  readonly sizeBytes: number;
  readonly letter: DeadLetter | undefined;
}

export function recordRow(partition: number, record: DecodedRecord): RecordRow {
  const { offset, timestampMs, key, value, headers, decoded } = record;
  const letter = readDeadLetter(headers);
  return {
    partition,
    offset,
    timestampMs,
    key: withShortZeros(previewOf(key, KEY_PREVIEW_BYTES, decoded?.key)),
    value: previewOf(value, VALUE_PREVIEW_BYTES, decoded?.value),
    sizeBytes: payloadBytesOf(record),
    // A list has many rows, and shows no stacks.
    letter: letter && { ...letter, stack: undefined },
  };
}

/** `00×7 2a`: the leading zeros of a number would fill a key's column in every row alike. */
function withShortZeros(preview: Preview): Preview {
  if (preview.kind !== "binary") return preview;
  const text = preview.text.replace(/^(?:00 ){3,}/, (zeros) => `00×${zeros.length / 3} `);
  return { ...preview, text };
}

/** Whether its key or value begins like the id of a schema. */
export function hasSchemaId({ key, value }: RecordView): boolean {
  return [key, value].some((bytes) => bytes !== null && schemaFrameOf(bytes) !== undefined);
}

/** The id of the schema that its value was written by; undefined without one. */
export function valueSchemaId({ value, decoded }: DecodedRecord): number | undefined {
  return decoded?.value?.schemaId ?? (value === null ? undefined : unframed(value).schemaId);
}

/** Size of key and value. */
export function payloadBytesOf({ key, value }: RecordView): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}

/** A place as it stands in a URL: "3-1042". */
export function placeText({ partition, offset }: PlaceInTopic): string {
  return `${partition}-${offset}`;
}

export function parsePlace(text: string): PlaceInTopic | undefined {
  const match = /^(\d+)-(\d+)$/.exec(text);
  return match === null ? undefined : { partition: Number(match[1]), offset: Number(match[2]) };
}
