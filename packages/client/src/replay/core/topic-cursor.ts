// A cursor is "c1.TOPIC.OFFSET.OFFSET….CHECKSUM", with numbers in base 36. TOPIC is a hash of the
// topic's origin. Applications store cursors, so those that have a hash of its id stay readable.
// A replay by time writes "TOPIC_FROM_TO". From feature level 12 on there is a fourth field, which
// 0.11.0 ignores: "TOPIC_FROM_TO_OFFSET-OFFSET…" has how far compaction had come when the reader
// began. Its zeros are left out.
import { CodedError, encodeUtf8, isoTextOf, SUBCODE, type TimeRange } from "@stratalog/base";
import { murmur2 } from "@stratalog/record-batch";
import type { KnownTopic } from "../../connection/core/metadata-cache.ts";

/** The next offset to read, by partition number; undefined for a partition that was left out. */
export type CursorOffsets = readonly (number | undefined)[];

/** What a cursor remembers besides its offsets. */
interface CursorContext {
  readonly times?: TimeRange | undefined;
  /** By partition, how far compaction had come when the reader began. */
  readonly compactedTo?: CursorOffsets | undefined;
}

const VERSION = "c1";
/** Enough for 10,000 partitions with the largest offsets. */
const LENGTH_MAX = 256 * 1024;

/** Writes a position in a topic as a string that needs no escaping in a header, URL or shell. */
export function formatCursor(
  { origin }: Pick<KnownTopic, "origin">,
  offsets: CursorOffsets,
  { times, compactedTo }: CursorContext = {},
): string {
  if (times === undefined && compactedTo === undefined) return joinCursor(hashOf(origin), offsets);
  const limits = [times?.fromMs ?? -Infinity, times?.toMs ?? Infinity];
  const fields = limits.map((timeMs) => (Number.isFinite(timeMs) ? timeMs.toString(36) : ""));
  if (compactedTo !== undefined) {
    const needed = compactedTo.slice(0, compactedTo.findLastIndex(Boolean) + 1);
    fields.push(needed.map((offset) => (offset ? offset.toString(36) : "")).join("-") || "0");
  }
  return joinCursor([hashOf(origin), ...fields].join("_"), offsets);
}

/**
 * By partition, how far compaction had come when the reader of a cursor began. It is undefined
 * where that reader has read nothing, and everywhere in a cursor from before feature level 12.
 */
export function compactedToOfCursor(cursor: unknown): CursorOffsets {
  const { subject, offsets } = parseCursor(cursor);
  const fields = subject.split("_")[3]?.split("-");
  if (fields === undefined) return [];
  return offsets.map((offset, at) => (offset ? Number.parseInt(fields[at] || "0", 36) : undefined));
}

/** The times that the replay of a cursor has selected. An open side is infinite. */
export function timesOfCursor(cursor: unknown): TimeRange {
  const [, from = "", to = ""] = parseCursor(cursor).subject.split("_");
  return {
    fromMs: from === "" ? -Infinity : Number.parseInt(from, 36),
    toMs: to === "" ? Infinity : Number.parseInt(to, 36),
  };
}

/**
 * The offsets of a cursor, for every partition that the topic has now. Throws if it is unusable.
 * `toMs` is the time before which the caller reads.
 */
export function offsetsOfCursor(
  cursor: unknown,
  { name: topic, topicId, origin, leaders }: KnownTopic,
  toMs = Infinity,
): CursorOffsets {
  const { subject, offsets } = parseCursor(cursor);
  const [topicHash] = subject.split("_");
  const passedMs = timesOfCursor(cursor).toMs;
  if (toMs > passedMs) {
    throw new CodedError(
      "INVALID_REQUEST",
      `the cursor is of a replay to ${isoTextOf(passedMs)}, and has passed later records: ` +
        "pass the same to again, or read those records from that time instead of the cursor",
      { details: { topic } },
    );
  }
  if (topicHash !== hashOf(origin) && topicHash !== hashOf(topicId)) {
    throw new CodedError(
      "OFFSET_OUT_OF_RANGE",
      `the cursor belongs to another topic or cluster, or is from before ${topic} was restored ` +
        "or created again: start without the cursor",
      { details: { topic, subcode: SUBCODE.cursorOfOtherTopic } },
    );
  }
  // A partition of which nothing was read may be so new that no running broker knows it yet.
  if (offsets.slice(leaders.length).some((offset = 0) => offset > 0)) {
    const reason = `it has ${offsets.length} partitions, and ${topic} has ${leaders.length}`;
    throw cursorOutOfRange("beyond-end", reason, { topic });
  }
  // All records of a partition that was added later come after the cursor.
  return leaders.map((_leader, partition) => (partition < offsets.length ? offsets[partition] : 0));
}

/** The error for a cursor that names records which its topic does not have. */
export function cursorOutOfRange(
  where: "expired" | "beyond-end",
  reason: string,
  details: CodedError["details"],
): CodedError {
  const [what, subcode] =
    where === "expired"
      ? ["records after the cursor have been deleted", SUBCODE.cursorExpired]
      : ["the cursor is beyond the end of its topic", SUBCODE.cursorBeyondEnd];
  return new CodedError("OFFSET_OUT_OF_RANGE", `${what} (${reason}): start without the cursor`, {
    details: { ...details, subcode },
  });
}

/**
 * `subject` is the topic with the context. Throws INVALID_REQUEST for anything that `formatCursor`
 * cannot have written.
 */
export function parseCursor(cursor: unknown): { subject: string; offsets: CursorOffsets } {
  if (typeof cursor === "string" && cursor.length <= LENGTH_MAX) {
    const [, subject = "", ...fields] = cursor.split(".").slice(0, -1);
    const offsets = fields.map((field) => (field === "" ? undefined : Number.parseInt(field, 36)));
    const areValid = offsets.every((offset = 0) => Number.isSafeInteger(offset) && offset >= 0);
    if (areValid && joinCursor(subject, offsets) === cursor) return { subject, offsets };
  }
  // The message leaves the cursor out, because it may be any text that a browser has sent.
  throw new CodedError(
    "INVALID_REQUEST",
    "the cursor is malformed: pass the cursor of an earlier replay or follow, whole and unchanged",
    { details: { subcode: SUBCODE.cursorMalformed } },
  );
}

/**
 * Writes what `parseCursor` reads. Without the checksum, a truncated cursor would be a valid one that
 * repeats records.
 */
export function joinCursor(subject: string, offsets: CursorOffsets): string {
  const body = [VERSION, subject, ...offsets.map((offset) => offset?.toString(36))].join(".");
  return `${body}.${hashOf(body)}`;
}

function hashOf(text: string): string {
  return (murmur2(encodeUtf8(text)) >>> 0).toString(36);
}
