import { CodedError } from "@stratalog/base";
import type { RecordView } from "@stratalog/record-batch";
import type { DecodedPart } from "@stratalog/schemas";
import { browserClock } from "../browser/browser-time.ts";
import { totalOf } from "../core/count-text.ts";
import type { FilterTerm } from "../core/filter-syntax.ts";
import { filterVerdict } from "../core/record-filter.ts";
import { type DecodedRecord, hasSchemaId } from "../core/record-row.ts";
import type { ReadStart } from "../core/snippets.ts";
import { TimeMerge } from "../core/time-merge.ts";
import {
  type PlaceWithLeader,
  lookUpBounds,
  lookUpOffsets,
  partitionsLacking,
  placesOf,
} from "../data/offsets.ts";
import {
  BLOCK_BYTES_MAX,
  type OffsetSpan,
  type RecordBlock,
  readBlock,
  recordsWithin,
} from "./partition-read.ts";
import { PartitionWalk } from "./partition-walk.ts";
import { SchemaDecoding } from "./schema-decoding.ts";

/** A browser has six connections to an origin, and the page needs some. */
const PARALLEL_READS = 4;
/** A live view reads at most about this many bytes in one poll, even on a busy topic. */
const TAIL_BYTES = BLOCK_BYTES_MAX;
const TAIL_BACKLOG_MAX = 10_000;
const TAIL_KEPT_RECORDS = 200;
const NO_LEADER = "it has no leader";
const OVERTAKEN = "some were deleted before they could be read";
const DELETED = "some of that time may have been deleted";

export interface RecordQuery {
  readonly topic: string;
  /** Default: all. */
  readonly partition?: number | undefined;
  /** "newest" reads backward from the end, all others forward. */
  readonly from: "newest" | ReadStart;
  /** Offsets by partition below which nothing is read. */
  readonly floors?: ReadonlyMap<number, number> | undefined;
  /** Offsets by partition from which on nothing is read. */
  readonly ceilings?: ReadonlyMap<number, number> | undefined;
  /** Offsets by partition whose records are left out. */
  readonly omitted?: ReadonlyMap<number, readonly number[]> | undefined;
  readonly terms: readonly FilterTerm[];
}

/** What a scan needs to know of the rows that it makes. */
interface ScanRow {
  readonly partition: number;
  readonly timestampMs: number;
}

type RowMaker<Row> = (partition: number, record: DecodedRecord) => Row;

/** Finds the rows of a query: those that existed when it opened, and later ones by `tail`. */
export class RecordScan<Row extends ScanRow> {
  readonly progress = {
    totalCount: 0,
    readCount: 0,
    foundCount: 0,
    readBytes: 0,
    unreadCount: 0,
    undecodedCount: 0,
    undecodedWhy: "",
    undecidedCount: 0,
    problems: new Map<number, string>(),
    lost: new Map<number, string>(),
    late: new Set<number>(),
    ends: new Map<number, number>(),
  };
  readonly #query: RecordQuery;
  readonly #rowOf: RowMaker<Row>;
  readonly #walks = new Map<number, PartitionWalk>();
  readonly #merge: TimeMerge<Row>;
  /** Where `tail` began, by partition: the records below belong to `more`. */
  readonly #ends = new Map<number, number>();
  /** Partitions whose rows have left the merge. */
  readonly #listed = new Set<number>();

  static async open<Row extends ScanRow>(
    query: RecordQuery,
    rowOf: RowMaker<Row>,
  ): Promise<RecordScan<Row>> {
    const places = await queriedPlaces(query);
    const scan = new RecordScan(query, rowOf);
    for (const { partition } of places) scan.progress.lost.set(partition, NO_LEADER);
    for (const span of await spansOf(query, places)) scan.#begin(span);
    await scan.#noteDeleted(places);
    return scan;
  }

  private constructor(query: RecordQuery, rowOf: RowMaker<Row>) {
    this.#rowOf = rowOf;
    this.#query = query;
    this.#merge = new TimeMerge([], query.from === "newest" ? "newest" : "oldest");
  }

  /** Takes up the lost partitions that answer again, each where it had stopped. */
  async resume() {
    const { lost, late } = this.progress;
    const places = (await queriedPlaces(this.#query)).filter(({ partition }) =>
      lost.has(partition),
    );
    const spans = await spansOf(this.#query, places);
    for (const span of spans) {
      const hasMore = this.#begin(span);
      if (hasMore && [...this.#listed].some((other) => other !== span.partition))
        late.add(span.partition);
    }
    if (spans.length > 0) await this.#noteDeleted(places);
    return { hasResumed: spans.length > 0, progress: this.progress };
  }

  async #noteDeleted(places: readonly PlaceWithLeader[]): Promise<void> {
    const fromMs = startTimeOf(this.#query);
    if (fromMs === undefined) return;
    const lacking = await partitionsLacking(places, fromMs, browserClock.wallMs());
    for (const partition of lacking) this.progress.problems.set(partition, DELETED);
  }

  /** Lets the merge read a partition, for the first time or again. Returns whether records are left. */
  #begin({ partition, start, end: latest }: OffsetSpan): boolean {
    const end = this.#endOf(partition, latest);
    const known = this.#walks.get(partition);
    const walk = known ?? new PartitionWalk(this.#query.topic, { partition, start, end });
    this.#walks.set(partition, walk);
    const countedBefore = known?.leftCount ?? 0;
    // Retention may have removed records meanwhile.
    walk.skipTo(start);
    // Read backward, the records merely end sooner. Read forward, they have a hole.
    if (walk.leftCount < countedBefore && this.#query.from !== "newest")
      this.progress.problems.set(partition, OVERTAKEN);
    this.progress.totalCount += walk.leftCount - countedBefore;
    this.progress.lost.delete(partition);
    if (!walk.isDone) this.#merge.add(partition, { rows: [], isDone: false });
    return !walk.isDone;
  }

  /** The next rows after at most one round of reads, so perhaps none. */
  async more(countMax: number) {
    let rows = this.#merge.take(countMax);
    if (rows.length === 0) {
      await Promise.all(
        this.#merge.starved.slice(0, PARALLEL_READS).map((partition) => this.#step(partition)),
      );
      rows = this.#merge.take(countMax);
    }
    for (const { partition } of rows) this.#listed.add(partition);
    return { rows, isDone: this.#merge.isDone, progress: this.progress };
  }

  /** Rows that have arrived, newest first. Far behind, it skips ahead and counts what it left out. */
  async tail() {
    const spans = await this.#arrivals();
    const isBehind = totalOf(spans, ({ start, end }) => end - start) > TAIL_BACKLOG_MAX;
    const keptCount = isBehind ? Math.ceil(TAIL_KEPT_RECORDS / spans.length) : Infinity;
    const merge = new TimeMerge<Row>([], "newest");
    let skippedCount = 0;
    for (const span of spans) {
      const { partition, end } = span;
      const start = Math.max(span.start, end - keptCount);
      const read = readBlock(
        this.#query.topic,
        { ...span, start },
        Math.ceil(TAIL_BYTES / spans.length),
      );
      // After a failure the position stays, so the next poll reads the same records.
      const block = await read.catch(() => undefined);
      if (block === undefined) continue;
      const next = Math.min(end, block.end);
      const records = recordsWithin(block, start, next);
      const rows = await this.#rowsOf(partition, records, block);
      merge.add(partition, { rows: rows.toReversed(), isDone: true });
      skippedCount += start - span.start;
      this.progress.totalCount += start - span.start + records.length;
      this.progress.ends.set(partition, next);
    }
    return { rows: merge.take(Infinity), skippedCount, progress: this.progress };
  }

  async #arrivals(): Promise<readonly OffsetSpan[]> {
    const places = await queriedPlaces(this.#query);
    const [startOf, endOf] = await lookUpBounds(places);
    return places.flatMap((place) => {
      const { partition } = place;
      const end = endOf(place);
      this.#noteEnd(partition, end);
      const start = Math.max(this.progress.ends.get(partition) ?? 0, startOf(place) ?? 0);
      return end !== undefined && start < end ? [{ partition, start, end }] : [];
    });
  }

  /** Keeps the warning about a partition true. `end` is undefined while it has no leader. */
  #noteEnd(partition: number, end: number | undefined): void {
    const { problems } = this.progress;
    if (end === undefined) {
      if (!problems.has(partition)) problems.set(partition, NO_LEADER);
      return;
    }
    if (problems.get(partition) === NO_LEADER) problems.delete(partition);
    // Its older records would appear at the top as if they were new, so they are left to `resume`.
    if (this.progress.lost.has(partition)) this.#endOf(partition, end);
  }

  /** The first end that was seen of a partition. */
  #endOf(partition: number, latest: number): number {
    const end = this.#ends.get(partition) ?? latest;
    this.#ends.set(partition, end);
    if (!this.progress.ends.has(partition)) this.progress.ends.set(partition, end);
    return end;
  }

  async #step(partition: number): Promise<void> {
    const walk = this.#walks.get(partition);
    if (walk === undefined) return;
    const isBackward = this.#query.from === "newest";
    let rows: readonly Row[] = [];
    let last: RecordView | undefined;
    let expectedCount = walk.leftCount;
    try {
      await walk[isBackward ? "backward" : "forward"](async (records, block) => {
        rows = rows.concat(await this.#rowsOf(partition, records, block));
        last ??= records.at(isBackward ? 0 : -1);
        expectedCount -= records.length;
      });
      // The total began as a count of offsets. Aborts and compaction leave some without a record.
      this.progress.totalCount -= expectedCount - walk.leftCount;
      this.#merge.add(partition, {
        rows: isBackward ? rows.toReversed() : rows,
        last,
        isDone: walk.isDone,
      });
    } catch (error) {
      const { code, message, retriable } = CodedError.from(error);
      const mayPass = retriable || code === "OFFSET_OUT_OF_RANGE";
      this.progress[mayPass ? "lost" : "problems"].set(partition, message);
      // The other partitions must not wait for this one.
      this.#merge.add(partition, { rows: [], isDone: true });
    }
  }

  async #rowsOf(
    partition: number,
    read: readonly RecordView[],
    block: RecordBlock,
  ): Promise<readonly Row[]> {
    const omitted = this.#query.omitted?.get(partition);
    const records = omitted ? read.filter(({ offset }) => !omitted.includes(offset)) : read;
    this.progress.totalCount -= read.length - records.length;
    this.progress.readCount += records.length;
    this.progress.readBytes += block.sizeBytes;
    if (block.problem !== undefined) this.progress.problems.set(partition, block.problem);
    const rows: Row[] = [];
    const decoding = new SchemaDecoding(this.#query.topic);
    const fromMs = startTimeOf(this.#query) ?? -Infinity;
    for (const stored of records) {
      if (stored.timestampMs < fromMs) continue;
      const record: DecodedRecord = hasSchemaId(stored) ? await decoding.decode(stored) : stored;
      const isUndecoded = this.#noteUndecoded(record);
      const verdict = filterVerdict(record, this.#query.terms, partition);
      if (verdict === "meets") rows.push(this.#rowOf(partition, record));
      else if (verdict === "unread") this.progress.unreadCount++;
      if (verdict !== "meets" && isUndecoded && this.#mayMeetDecoded(partition, record))
        this.progress.undecidedCount++;
    }
    this.progress.foundCount += rows.length;
    return rows;
  }

  /** Whether a record meets all terms that do not depend on a part that was not decoded. */
  #mayMeetDecoded(partition: number, record: DecodedRecord): boolean {
    const failed = (["key", "value"] as const).filter((part) => isFailed(record.decoded?.[part]));
    const others = this.#query.terms.filter(
      ({ field, isHex }) =>
        isHex === true || (field !== "any" && !failed.some((part) => part === field)),
    );
    return filterVerdict(record, others, partition) === "meets";
  }

  /** Returns whether a part of the record was not decoded. */
  #noteUndecoded({ decoded }: DecodedRecord): boolean {
    const failed = decoded && [decoded.value, decoded.key].find(isFailed);
    if (failed === undefined) return false;
    this.progress.undecodedCount++;
    this.progress.undecodedWhy ||= failed.problem ?? "";
    return true;
  }
}

function isFailed(part: DecodedPart | undefined): boolean {
  return part !== undefined && !part.json;
}

function startTimeOf({ from }: RecordQuery): number | undefined {
  return typeof from === "object" && "timestampMs" in from ? from.timestampMs : undefined;
}

/** The offsets of a query in those partitions whose leaders answer. */
async function spansOf(
  { from, floors, ceilings }: RecordQuery,
  places: readonly PlaceWithLeader[],
): Promise<readonly OffsetSpan[]> {
  const isByTime = typeof from === "object" && "timestampMs" in from;
  const offset = typeof from === "object" && "offset" in from ? Number(from.offset) : 0;
  const [startOf, endOf] = await Promise.all([
    lookUpOffsets(places, isByTime ? { ...from, missesNone: true } : "earliest"),
    lookUpOffsets(places, "stable"),
  ]);
  return places.flatMap((place) => {
    const { partition } = place;
    const [first, end] = [startOf(place), endOf(place)];
    if (first === undefined || end === undefined) return [];
    const start = Math.max(first, offset, floors?.get(partition) ?? 0);
    return [{ partition, start, end: Math.min(end, ceilings?.get(partition) ?? end) }];
  });
}

async function queriedPlaces({
  topic,
  partition,
}: RecordQuery): Promise<readonly PlaceWithLeader[]> {
  const places = (await placesOf([topic])).filter(
    (place) => place.partition === (partition ?? place.partition),
  );
  if (places.length > 0) return places;
  const what = partition === undefined ? `topic ${topic}` : `partition ${topic}/${partition}`;
  throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `there is no ${what}`);
}
