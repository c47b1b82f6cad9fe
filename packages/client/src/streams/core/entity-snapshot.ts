import { decodeJson, encodeJson, shape } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import type { Origin } from "../../core/origin.ts";

/** The events that a state was folded from, in enough detail to check that the log still has them. */
export interface FoldedHistory {
  readonly origin: Origin;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The checksum of the last event's bytes. */
  readonly checksum: number;
  readonly count: number;
}

/** An entity's serialized state, as the fold of one version has made it. */
export interface EntitySnapshot {
  readonly version: number;
  /** The checksum of the fold's source text. Releases before 0.11.0 store none. */
  readonly fold?: number | undefined;
  /**
   * Set once the version has had several texts. The snapshot is then stored as one of a higher
   * version, because 0.11.0 stops loading once it finds other states in its own version.
   */
  readonly hasOtherFolds?: boolean;
  readonly history: FoldedHistory;
  readonly state: Uint8Array;
}

/** Whether a stored snapshot shows that the version of `own` has had another fold's text. */
export function showsOtherFold(stored: EntitySnapshot, own: EntitySnapshot): boolean {
  if (stored.version !== own.version) return false;
  return stored.hasOtherFolds === true || (stored.fold ?? own.fold) !== own.fold;
}

// A snapshot is a checksum of the rest, a line of JSON, and the state.
const CHECKSUM_BYTES = 4;
const NEWLINE = 0x0a;
const LAYOUT = 1;
const headerShape = shape.object({
  layout: shape.integer(LAYOUT, LAYOUT),
  version: shape.integer(0),
  /** The version of a snapshot with `hasOtherFolds`. */
  sharedVersion: shape.optional(shape.integer(0)),
  fold: shape.optional(shape.integer(0)),
  history: shape.object({
    origin: shape.text,
    firstOffset: shape.integer(0),
    lastOffset: shape.integer(0),
    checksum: shape.integer(0),
    count: shape.integer(1),
  }),
});

/** The value of a snapshot's record. */
export function encodeSnapshot(snapshot: EntitySnapshot): Uint8Array {
  const { version, hasOtherFolds = false, fold, history, state } = snapshot;
  const versions = hasOtherFolds
    ? { version: Number.MAX_SAFE_INTEGER, sharedVersion: version }
    : { version };
  const header = encodeJson({ layout: LAYOUT, ...versions, fold, history });
  const bytes = new Uint8Array(CHECKSUM_BYTES + header.length + 1 + state.length);
  const body = bytes.subarray(CHECKSUM_BYTES);
  body.set(header);
  body[header.length] = NEWLINE;
  body.set(state, header.length + 1);
  new DataView(bytes.buffer).setUint32(0, crc32c(body));
  return bytes;
}

/** Returns undefined for bytes that are damaged, or are no snapshot. */
export function decodeSnapshot(bytes: Uint8Array): EntitySnapshot | undefined {
  const body = bytes.subarray(CHECKSUM_BYTES);
  const end = body.indexOf(NEWLINE);
  if (end < 0) return undefined;
  if (new DataView(bytes.buffer, bytes.byteOffset).getUint32(0) !== crc32c(body)) return undefined;
  const header = decodeJson(body.subarray(0, end), headerShape);
  if (!header.ok) return undefined;
  const { version, sharedVersion, fold, history } = header.value;
  const versions = {
    version: sharedVersion ?? version,
    hasOtherFolds: sharedVersion !== undefined,
  };
  return { ...versions, fold, history, state: new Uint8Array(body.subarray(end + 1)) };
}
