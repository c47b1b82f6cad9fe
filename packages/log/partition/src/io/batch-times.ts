import { joinTimeSpans, type TimeSpans } from "@stratalog/base";
import { endOffsetOf, openBatch } from "@stratalog/record-batch";
import { type TimeZone, ZONE_BYTES_MIN } from "../core/time-map.ts";

/** The bytes that are read and decoded at once. Decoding them occupies the event loop. */
export const DECODED_BYTES = 256 * 1024;
const TIMESTAMP_MAX = Number.MAX_SAFE_INTEGER - 1;
/** Timestamps that lie this close count as one span at once, which keeps records in order cheap. */
const NEAR_MS = 1_000;

/**
 * The times of the records below `endOffset`. A header has no smallest timestamp, so the records are
 * decoded. Those that cannot be may have any time.
 */
export function timesOfBatches(batches: readonly Uint8Array[], endOffset = Infinity): TimeSpans {
  const pairs: number[] = [];
  let [lowMs, highMs] = [Infinity, -Infinity];
  for (const batch of batches) {
    const opened = openBatch(batch);
    while (opened.ok && opened.cursor.next() && opened.cursor.offset < endOffset) {
      const timeMs = Math.min(Math.max(opened.cursor.timestampMs, -1), TIMESTAMP_MAX);
      if (timeMs < lowMs - NEAR_MS || timeMs > highMs + NEAR_MS) {
        if (lowMs <= highMs) pairs.push(lowMs, highMs + 1);
        lowMs = highMs = timeMs;
      } else if (timeMs > highMs) highMs = timeMs;
      else if (timeMs < lowMs) lowMs = timeMs;
    }
    if (!opened.ok || opened.cursor.isCorrupt) return [-1, TIMESTAMP_MAX + 1];
  }
  if (lowMs <= highMs) pairs.push(lowMs, highMs + 1);
  return joinTimeSpans(pairs);
}

/** Divides the offsets of a read into zones. */
export function* zonesOfRead(
  offset: number,
  { batches, nextOffset }: { readonly batches: readonly Uint8Array[]; readonly nextOffset: number },
): Generator<TimeZone> {
  let [fromOffset, first, sizeBytes] = [offset, 0, 0];
  for (const [at, batch] of batches.entries()) {
    sizeBytes += batch.length;
    if (sizeBytes < ZONE_BYTES_MIN) continue;
    const endOffset = endOffsetOf(batch, 0);
    yield { fromOffset, endOffset, sizeBytes, spans: timesOfBatches(batches.slice(first, at + 1)) };
    [fromOffset, first, sizeBytes] = [endOffset, at + 1, 0];
  }
  yield {
    fromOffset,
    endOffset: nextOffset,
    sizeBytes,
    spans: timesOfBatches(batches.slice(first)),
  };
}
