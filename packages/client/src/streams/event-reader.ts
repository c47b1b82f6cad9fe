import { bytesInPlace } from "../core/consumed-record.ts";
import { fromPublicOffset, toPublicOffset } from "../core/public-offset.ts";
import type { Scope } from "../runtime/scope.ts";
import { decodeEvents } from "./event-codec.ts";
import { FIRST_PAGE_RECORDS, type KeyPage, type KeyQuery } from "../fetch/read-key.ts";
import type { EventRecord, ReadOptions, ReadResult } from "./stream-types.ts";

/** Makes one request for the records of a key, in the stream's topic and with its serdes. */
export type ReadPage<Event> = (
  query: Omit<KeyQuery<string, Event>, "topic" | "serdes">,
) => Promise<KeyPage<string, Event>>;

/**
 * What a read does about deletions. "all" returns the deleted records too. "skips" leaves out most
 * of those before the newest tombstone, and must go forwards. "continues" goes on after such a
 * read, and looks for no deletion beyond its own records.
 */
export type DeletionMode = "all" | "skips" | "continues";

/** The result of a read, with what it has seen of the log. */
export interface EventRead<Event> extends ReadResult<Event> {
  /** The end of the partition. */
  readonly endOffset: number;
  /** The offset after the newest deletion that the read has found, or 0. */
  readonly liveOffset: number;
}

/** Reads the events of entities, without those that a deletion has ended. */
export class EventReader<Event> {
  readonly #readPage: ReadPage<Event>;
  readonly #scope: Scope;

  constructor(readPage: ReadPage<Event>, scope: Scope) {
    this.#readPage = readPage;
    this.#scope = scope;
  }

  async read(
    key: Uint8Array,
    options: ReadOptions,
    mode: DeletionMode = "all",
  ): Promise<EventRead<Event>> {
    const { direction, from, max = Infinity, pageBytes, signal } = options;
    const backwards = direction === "backwards";
    let fromOffset = from === undefined ? undefined : fromPublicOffset(from, "from");
    const records: EventRecord<Event>[] = [];
    let newest: KeyPage<string, Event> | undefined;
    let maxBytes = pageBytes;
    do {
      this.#scope.check(signal);
      const isFirst = newest === undefined && mode !== "continues";
      const leftCount = max - records.length;
      const maxRecords = isFirst ? Math.min(leftCount, FIRST_PAGE_RECORDS) : leftCount;
      const skipsDeleted = isFirst && mode === "skips";
      // Only a read that leaves the newest records out can miss the deletion of its events.
      const mayBeLast = maxBytes !== undefined || (maxRecords === leftCount && max < Infinity);
      // Asking also tells the broker that a read with `from` is about a history, and no replay.
      const continuesHistory = isFirst && from !== undefined;
      const findsDeletion = continuesHistory || (!backwards && mode !== "continues" && mayBeLast);
      const query = { key, backwards, fromOffset, maxRecords, findsDeletion, skipsDeleted, signal };
      const page: KeyPage<string, Event> = await this.#readPage({ ...query, maxBytes });
      for (const record of page.records) records.push(record);
      if (maxBytes !== undefined) maxBytes -= valueBytesOf(page.records);
      if (!backwards || newest === undefined) newest = page;
      fromOffset = page.nextOffset;
    } while (fromOffset !== undefined && records.length < max && (maxBytes ?? 1) > 0);
    const { revision, endOffset, origin } = newest;
    const ascending = backwards ? records.toReversed() : records;
    const last = mode === "continues" ? undefined : ascending.at(-1);
    const liveOffset = liveOffsetOf(newest, last);
    const deletion = ascending.findLast(isTombstone)?.position ?? -1;
    const live = ascending.filter(({ position }) => position > deletion && position >= liveOffset);
    const decoding = decodeEvents(backwards ? live.toReversed() : live);
    return {
      events: await this.#scope.race(decoding, signal),
      records,
      revision: revision === "none" ? revision : toPublicOffset(revision),
      next: fromOffset === undefined ? undefined : toPublicOffset(fromOffset),
      endOffset,
      liveOffset: Math.max(deletion + 1, newest.liveOffset ?? 0),
      origin,
    };
  }

  /** Whether the log has a record of a key at an offset. */
  async has(key: Uint8Array, offset: number, signal: AbortSignal | undefined): Promise<boolean> {
    // The index lists the newest records first, so a forward read would go through all later ones.
    const query = { key, backwards: true, fromOffset: offset, maxRecords: 1, signal };
    const { records } = await this.#readPage(query);
    return records[0]?.position === offset;
  }
}

/** Records below this offset are deleted by a tombstone that may lie after `last`. */
function liveOffsetOf<Event>(
  { revision, liveOffset = 0 }: KeyPage<string, Event>,
  last: EventRecord<Event> | undefined,
): number {
  if (revision === "none") return Infinity;
  return last === undefined || last.position >= revision ? 0 : liveOffset;
}

function valueBytesOf(records: readonly EventRecord<unknown>[]): number {
  return records.reduce((sum, record) => sum + (bytesInPlace(record, "value")?.length ?? 0), 0);
}

function isTombstone(record: EventRecord<unknown>): boolean {
  return bytesInPlace(record, "value") === null;
}
