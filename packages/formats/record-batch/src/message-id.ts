import type { RecordHeader } from "./core/record.ts";

/** The header that has a record's message id. */
export const MESSAGE_ID_HEADER = "message.id";

/** Longest message id, in bytes of UTF-8. */
export const MESSAGE_ID_BYTES_MAX = 1_024;

/** The headers with this message id in place of an earlier one. */
export function withMessageId(
  headers: readonly RecordHeader[],
  id: Uint8Array,
): readonly RecordHeader[] {
  const others = headers.filter(({ key }) => key !== MESSAGE_ID_HEADER);
  return [...others, { key: MESSAGE_ID_HEADER, value: id }];
}
