import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { type RecordHeader, withMessageId } from "@stratalog/record-batch";
import { withBufferValues } from "../runtime/as-buffer.ts";
import { encodeHeaders, type RecordContent, timestampOf } from "../produce/producer-record.ts";
import type { EventMetadata } from "./stream-types.ts";

/** Has only what is also known before an append, so that no fold comes to depend on an offset. */
export function eventMetadata(record: {
  readonly timestamp: number;
  readonly headers: readonly RecordHeader[];
}): EventMetadata {
  const { timestamp, headers } = record;
  const header = (name: string): string | undefined => {
    const value = headers.findLast(({ key }) => key === name)?.value;
    return value ? decodeUtf8(value) : undefined;
  };
  return { timestamp, headers, header };
}

/** The metadata of a record that is not sent yet. If it has no time, `nowMs` becomes its time. */
export function fixMetadata(record: RecordContent<unknown, unknown>, nowMs: number): EventMetadata {
  const { timestamp = new Date(nowMs), id } = record;
  Object.assign(record, { timestamp });
  const own = encodeHeaders(record.headers ?? []);
  const headers = id === undefined ? own : withMessageId(own, encodeUtf8(String(id)));
  return eventMetadata({
    timestamp: timestampOf(record, timestamp),
    headers: withBufferValues(headers),
  });
}
