import { CodedError } from "@stratalog/base";
import { STORED_RECORDS_MAX, validateBatch } from "@stratalog/record-batch";

/** The most offsets that one gap frame takes. */
const GAP_SPAN_MAX = 0x7fff_ffff;
/** The most offsets that one call passes without records. */
const HOLE_MAX = 10_000 * GAP_SPAN_MAX;
/** The SDK does not read a larger batch. */
const BATCH_BYTES_MAX = 16 * 1024 * 1024;
const NO_PAYLOAD = new Uint8Array(0);

/** Batches of another log, which keep their offsets. */
export interface ImportedRange {
  /** Where the partition must end. */
  readonly expectedOffset: number;
  readonly batches: readonly Uint8Array[];
  /** Where it ends afterwards. */
  readonly nextOffset: number;
}

export interface ImportEntry {
  readonly kind: "data" | "gap";
  readonly payload: Uint8Array;
  readonly span: number;
}

/** The entries that take the log through a range: its batches, and gaps for all other offsets. */
export function planImport(name: string, range: ImportedRange): readonly ImportEntry[] {
  const entries: ImportEntry[] = [];
  let offset = range.expectedOffset;
  let holeCount = 0;
  const passTo = (end: number): void => {
    holeCount += end - offset;
    if (!Number.isSafeInteger(end) || end < offset || holeCount > HOLE_MAX) {
      const message = `${name}: an import cannot go from offset ${offset} to ${end}`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    for (let span; (span = Math.min(end - offset, GAP_SPAN_MAX)) > 0; offset += span) {
      entries.push({ kind: "gap", payload: NO_PAYLOAD, span });
    }
  };
  for (const payload of range.batches) {
    const { baseOffset, lastOffsetDelta } = headerOf(name, payload);
    passTo(baseOffset);
    entries.push({ kind: "data", payload, span: lastOffsetDelta + 1 });
    offset += lastOffsetDelta + 1;
  }
  passTo(range.nextOffset);
  return entries;
}

function headerOf(name: string, batch: Uint8Array) {
  const validation = validateBatch(batch, {
    maxBytes: BATCH_BYTES_MAX,
    maxRecords: STORED_RECORDS_MAX,
    controlBatches: "accept",
    sparseBatches: "accept",
  });
  if (!validation.ok) throw new CodedError(validation.code, `${name}: ${validation.message}`);
  const { header } = validation;
  // The ids of another cluster's producers would collide with ours.
  if (header.producerId === -1 && !header.isControl && header.recordCount > 0) return header;
  const message = "an imported batch has records, and neither a producer id nor a control bit";
  throw new CodedError("INVALID_REQUEST", `${name}: ${message}`);
}
