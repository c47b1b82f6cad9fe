import { decodeJson, encodeUtf8, type Shape, shape } from "@stratalog/base";
import type { HistoryEvent } from "./history-event.ts";

const { exact, integer, optional, text } = shape;

const timeMs: Shape<number> = {
  read: (value, path) => (typeof value === "number" ? value : integer().read(value, path)),
};
const offset = integer(0);
const place = { topic: text, partition: integer(0) };

/** Exact, because a misspelt optional field would switch a rule off. */
const EVENT: Shape<HistoryEvent> = shape.tagged({
  started: exact({ instance: text, transactionalId: text, fromMs: timeMs, atMs: timeMs }),
  send: exact({
    instance: text,
    txn: optional(text),
    topic: text,
    value: text,
    key: optional(text),
  }),
  ack: exact({ ...place, offset, value: text }),
  offsets: exact({ ...place, offset, txn: text, group: text }),
  commit: exact({ txn: text, atMs: timeMs }),
  end: exact({
    txn: text,
    outcome: shape.oneOf(["committed", "aborted", "unknown"]),
    atMs: timeMs,
  }),
  read: exact({ ...place, offset, value: text, reader: optional(text), atMs: timeMs }),
  seek: exact({ ...place, offset: optional(offset), reader: text }),
  position: exact({ ...place, offset: integer(-1), group: text, fromMs: optional(timeMs) }),
  stored: exact({ ...place, offset, value: text }),
  trimmed: exact({ ...place, offset }),
  compacted: exact({ topic: text }),
  pipeline: exact({ from: text, to: text, group: optional(text) }),
});

/**
 * The events of one process's file, a JSON object a line. A last line that a kill has cut off is
 * left out; any other bad line throws `RangeError`.
 */
export function parseHistory(jsonLines: string): HistoryEvent[] {
  const lines = jsonLines.split("\n");
  return lines.flatMap((line, at) => {
    if (line.trim() === "") return [];
    const decoded = decodeJson(encodeUtf8(line), EVENT);
    if (decoded.ok) return [decoded.value];
    if (at === lines.length - 1 && decoded.reason.startsWith("not JSON")) return [];
    throw new RangeError(`line ${at + 1} of a history: ${decoded.reason}`);
  });
}
