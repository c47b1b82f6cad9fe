import type { ConsumedRecord } from "../core/consumed-record.ts";

/**
 * Each result of a transform has this header. Its text is the time of the result's input, and then
 * the JSON of the groups that it comes from, such as `1799580000000["rekey","match"]`.
 */
export const INPUT_HEADER = "stratalog.input";

/**
 * The time of a record. For a result of another transform that is its input's time, because its own
 * timestamp only tells when that transform ran.
 */
export function recordTimeMs(record: ConsumedRecord<unknown, unknown>): number {
  const header = record.header(INPUT_HEADER);
  const timeMs = header === undefined ? Number.NaN : Number.parseInt(header, 10);
  return Number.isSafeInteger(timeMs) ? timeMs : record.timestamp;
}
