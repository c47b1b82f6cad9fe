// Each element of a read or a push holds one or more whole batches in a row, so that small batches
// need no object each. These functions trust the batches' length fields, which must be verified.
import { endOffsetOf, totalBytesOf } from "./header.ts";

type Elements = readonly Uint8Array[];

/** Whether `test` is true for one of the batches. It gets each batch's array and position. */
export function someBatch(
  elements: Elements,
  test: (bytes: Uint8Array, position: number) => boolean,
): boolean {
  for (const bytes of elements) {
    for (let at = 0; at < bytes.length; at += totalBytesOf(bytes, at)) {
      if (test(bytes, at)) return true;
    }
  }
  return false;
}

export function countBatches(elements: Elements): number {
  let count = 0;
  for (const bytes of elements) {
    for (let at = 0; at < bytes.length; at += totalBytesOf(bytes, at)) count++;
  }
  return count;
}

/** Offset after the last batch; undefined without batches. */
export function lastEndOffsetOf(elements: Elements): number | undefined {
  const bytes = elements.at(-1);
  if (bytes === undefined) return undefined;
  let last = 0;
  for (let at = 0; at < bytes.length; at += totalBytesOf(bytes, at)) last = at;
  return endOffsetOf(bytes, last);
}

/** A view of each batch. */
export function splitBatches(elements: Elements): Uint8Array[] {
  const batches: Uint8Array[] = [];
  for (const bytes of elements) {
    for (let at = 0; at < bytes.length; at += totalBytesOf(bytes, at)) {
      batches.push(bytes.subarray(at, at + totalBytesOf(bytes, at)));
    }
  }
  return batches;
}
