import { crc32c } from "@stratalog/record-batch";
import { bytesInPlace } from "../core/consumed-record.ts";
import type { Origin } from "../core/origin.ts";
import type { FoldedHistory } from "./core/entity-snapshot.ts";
import type { EventRecord } from "./stream-types.ts";

/** A history after further events. It is the same object if there are none. */
export function extendedHistory(
  history: FoldedHistory | undefined,
  origin: Origin,
  records: readonly EventRecord<unknown>[],
): FoldedHistory | undefined {
  const [first, last] = [records[0], records.at(-1)];
  if (first === undefined || last === undefined) return history;
  return {
    origin,
    firstOffset: history?.firstOffset ?? first.position,
    lastOffset: last.position,
    checksum: eventChecksum(last),
    count: (history?.count ?? 0) + records.length,
  };
}

/** The checksum by which a history recognises its last event. */
export function eventChecksum(record: EventRecord<unknown>): number {
  return crc32c(bytesInPlace(record, "value") ?? new Uint8Array());
}
