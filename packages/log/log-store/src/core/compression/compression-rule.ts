import type { SegmentInfo } from "../checkpoint-format.ts";

/** A smaller file takes one block of the disk in either form. */
const SEGMENT_BYTES_MIN = 4096;
/** Compression is judged once it has done this much of a segment. */
const SAMPLE_BYTES = 1024 * 1024;
/** A smaller gain is not worth the CPU time that every later read spends. */
export const SAVED_SHARE_MIN = 1 / 3;

/** Whether a segment is closed and plain, and nothing says that it should stay so. */
export function awaitsCompression(info: SegmentInfo): boolean {
  const { isSealed, sizeBytes, storedBytes, isIncompressible = false } = info;
  return (
    isSealed && storedBytes === undefined && !isIncompressible && sizeBytes > SEGMENT_BYTES_MIN
  );
}

/** Whether to give up on a segment of which `done.sizeBytes` have become `done.storedBytes`. */
export function savesTooLittle(
  done: { readonly sizeBytes: number; readonly storedBytes: number },
  segment: Pick<SegmentInfo, "sizeBytes">,
): boolean {
  const isSample = done.sizeBytes >= Math.min(SAMPLE_BYTES, segment.sizeBytes);
  return isSample && done.storedBytes > (1 - SAVED_SHARE_MIN) * done.sizeBytes;
}
