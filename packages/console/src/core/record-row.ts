import { type DeadLetter, readDeadLetter } from "@stratalog/client";
import type { RecordView } from "@stratalog/record-batch";
import { type Preview, previewOf } from "./byte-text.ts";

const KEY_PREVIEW_BYTES = 80;
const VALUE_PREVIEW_BYTES = 240;

/** Where a record is in its topic. */
export interface PlaceInTopic {
  readonly partition: number;
  readonly offset: number;
}

/** A whole record. */
export type PlacedRecord = RecordView & PlaceInTopic;

/** What a list keeps of a record. It holds none of the batch's bytes. */
export interface RecordRow extends PlaceInTopic {
  readonly timestampMs: number;
  readonly key: Preview;
  readonly value: Preview;
  readonly sizeBytes: number;
  readonly letter: DeadLetter | undefined;
}

export function recordRow(partition: number, record: RecordView): RecordRow {
  const { offset, timestampMs, key, value, headers } = record;
  return {
    partition,
    offset,
    timestampMs,
    key: withShortZeros(previewOf(key, KEY_PREVIEW_BYTES)),
    value: previewOf(value, VALUE_PREVIEW_BYTES),
    sizeBytes: payloadBytesOf(record),
    letter: readDeadLetter(headers),
  };
}

/** `00×7 2a`: the leading zeros of a number would fill a key's column in every row alike. */
function withShortZeros(preview: Preview): Preview {
  if (preview.kind !== "binary") return preview;
  const text = preview.text.replace(/^(?:00 ){3,}/, (zeros) => `00×${zeros.length / 3} `);
  return { ...preview, text };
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
