import { decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import type { RecordView } from "@stratalog/record-batch";
import { visibleJson } from "./byte-text.ts";
import type { PlacedRecord } from "./record-row.ts";

/** The parts of a record that its sender chooses. */
export type RecordParts = Pick<RecordView, "key" | "value" | "headers">;

/** The ending of a file in each format. */
export const EXPORT_FORMATS = { "JSON lines": "jsonl", CSV: "csv" } as const;
export type ExportFormat = keyof typeof EXPORT_FORMATS;

/** In characters. A file is collected in the browser's memory. */
export const FILE_SIZE_MAX = 128 * 1024 * 1024;
export const CSV_HEADING = "partition,offset,timestamp,key,value,headers";
const NEGATIVE_NUMBER = /^-\d+(\.\d+)?(e[+-]?\d+)?$/i;

/** Bytes as the command line has them in JSON: null, a string, or base64 in an object. */
export function bytesAsJson(bytes: Uint8Array | null): string | { base64: string } | null {
  return bytes && (decodeUtf8Strict(bytes) ?? { base64: encodeBase64(bytes) });
}

export function partsAsJson({ key, value, headers }: RecordParts) {
  return {
    key: bytesAsJson(key),
    value: bytesAsJson(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesAsJson(header.value) })),
  };
}

/** A line as `strata replay --json` prints it and `strata produce --json` reads it. */
export function exportLine(topic: string, record: PlacedRecord): string {
  const { partition, offset, timestampMs: timestamp } = record;
  return visibleJson({ topic, partition, offset: `${offset}`, timestamp, ...partsAsJson(record) });
}

export function csvLine(record: PlacedRecord): string {
  const cells = Object.values(partsAsJson(record)).map(csvCell);
  return [record.partition, record.offset, record.timestampMs, ...cells].join(",");
}

function csvCell(part: unknown): string {
  if (part === null) return "";
  const text = typeof part === "string" ? part : visibleJson(part);
  // A spreadsheet would run such a cell as a formula.
  const guard = /^[\s\p{Cc}]*[=+\-@]/u.test(text) && !NEGATIVE_NUMBER.test(text) ? "'" : "";
  return `"${guard}${text.replaceAll('"', '""')}"`;
}
