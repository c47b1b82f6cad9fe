import { CodedError } from "@stratalog/base";

// Offsets are bigints in the public API and safe integers inside; only this file converts them.

/** `BigInt(offset)` calls into V8's runtime, and costs twice as much as this detour. */
const SCRATCH = new DataView(new ArrayBuffer(8));

/** The public form of an offset. */
export function toPublicOffset(offset: number): bigint {
  if (offset >>> 0 !== offset) return BigInt(offset);
  SCRATCH.setUint32(0, offset, true);
  return SCRATCH.getBigInt64(0, true);
}

/**
 * The inner form of an offset from the application; text, as in JSON, is accepted too. Throws
 * INVALID_REQUEST for anything else.
 */
export function fromPublicOffset(offset: bigint | number, what = "offset", advice = ""): number {
  // `Number` converts null, false and "" to 0.
  const isGiven = /^\s*\d+\s*$/.test(String(offset)) && typeof offset !== "object";
  const value = isGiven ? Number(offset) : Number.NaN;
  if (Number.isSafeInteger(value)) return value;
  throw new CodedError(
    "INVALID_REQUEST",
    `${what} ${String(offset)} is not an integer from 0 to 2^53 - 1${advice}`,
  );
}
