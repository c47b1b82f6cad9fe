// Pages of an entity have no cursor, so their checks must follow from the offset in `next` alone.
import { CodedError, present, SUBCODE } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { fromPublicOffset, toPublicOffset } from "../core/public-offset.ts";
import { withOrigin } from "../core/public-result.ts";
import type { EventRead, EventReader } from "./event-reader.ts";
import type { ReadOptions, ReadResult } from "./stream-types.ts";

/** The stream that is read. */
interface Source<Event> {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly reader: EventReader<Event>;
}

/**
 * Reads a page of an entity's current history. Its `next` never leads to a deleted event, so a
 * deletion after `from` has happened since the page before.
 */
export async function readEventPage<Event>(
  source: Source<Event>,
  key: Uint8Array,
  options: ReadOptions,
): Promise<ReadResult<Event>> {
  const read = await readRecordPage(source, key, options);
  const { events, records, revision, liveOffset, origin } = read;
  const isBackwards = options.direction === "backwards";
  const from = options.from === undefined ? undefined : Number(options.from);
  const deletion = liveOffset - 1;
  // A backward page can begin at the deletion before its history, and only a first page begins at 0.
  if (from !== undefined && (isBackwards ? deletion > from : from > 0 && deletion >= from)) {
    const message = `the entity was deleted or replaced after revision ${from}: read it without from`;
    throw outOfRange(message, read, SUBCODE.entityDeleted);
  }
  let { next } = read;
  if (revision === "none") next = undefined;
  else if (next !== undefined && next < liveOffset) {
    next = isBackwards ? undefined : toPublicOffset(liveOffset);
  }
  return withOrigin({ events, records, revision, next }, origin);
}

/** Reads a page of all records of a key. Throws OFFSET_OUT_OF_RANGE if `from` is outside the log. */
export async function readRecordPage<Event>(
  source: Source<Event>,
  key: Uint8Array,
  options: ReadOptions,
): Promise<EventRead<Event>> {
  const read = await source.reader.read(key, options);
  const from = options.from === undefined ? 0 : fromPublicOffset(options.from, "from");
  if (from > read.endOffset) throw beyondEnd(`read: from ${from}`, read);
  const isFirstPage =
    options.from === undefined || (from === 0 && options.direction !== "backwards");
  if (isFirstPage || read.records[0]?.position === from) return read;
  const startOffset = await startOffsetOf(source, key, options.signal);
  if (from >= startOffset) return read;
  const message =
    `the records before offset ${startOffset} have been removed, so the entity may have lost ` +
    `events at revision ${from}: read it without from`;
  throw outOfRange(message, read, SUBCODE.eventsRemoved);
}

/** The first offset of a key's partition. */
export async function startOffsetOf(
  { cluster, topic }: Omit<Source<unknown>, "reader">,
  key: Uint8Array,
  signal?: AbortSignal,
): Promise<number> {
  const { leaders } = await cluster.topic(topic, signal);
  const query = { topic, partition: partitionOfKey(key, leaders.length), at: "earliest" } as const;
  const [found] = await listOffsets(cluster, [query], signal);
  return present(found, "the start of a partition").offset;
}

/** The error for a revision that the log has not reached, such as a time in milliseconds. */
export function beyondEnd(what: string, read: EventRead<unknown>, advice = ""): CodedError {
  const message = `${what} is no revision, because the partition ends at offset ${read.endOffset}`;
  return outOfRange(message + advice, read);
}

function outOfRange(message: string, { origin }: EventRead<unknown>, subcode?: string): CodedError {
  const details = { ...(origin && { origin }), ...(subcode && { subcode }) };
  return new CodedError("OFFSET_OUT_OF_RANGE", message, { details });
}
