import { CodedError } from "@stratalog/base";
import type { RecordView } from "@stratalog/record-batch";
import { totalOf } from "../core/count-text.ts";
import type { FilterTerm } from "../core/filter-syntax.ts";
import { meetsFilter } from "../core/record-filter.ts";
import { type RecordRow, recordRow } from "../core/record-row.ts";
import type { ReadStart } from "../core/snippets.ts";
import { TimeMerge } from "../core/time-merge.ts";
import { type LedPlace, lookUpBounds, lookUpOffsets, placesOf } from "../data/offsets.ts";
import {
  BLOCK_BYTES_MAX,
  type OffsetSpan,
  type RecordBlock,
  readBlock,
  recordsWithin,
} from "./partition-read.ts";
import { PartitionWalk } from "./partition-walk.ts";

/** A browser has six connections to an origin, and the page needs some. */
const PARALLEL_READS = 4;
/** A live view takes about this much at each turn, whatever the topic receives. */
const TAIL_BYTES = BLOCK_BYTES_MAX;
const TAIL_BACKLOG_MAX = 10_000;
const TAIL_KEPT_RECORDS = 200;
const NO_LEADER = "it has no leader";

export interface RecordQuery {
  readonly topic: string;
  /** Default: all. */
  readonly partition?: number | undefined;
  /** "newest" reads backward from the end, all others forward. */
  readonly from: "newest" | ReadStart;
  /** Offsets by partition below which nothing is read. */
  readonly floors?: ReadonlyMap<number, number> | undefined;
  readonly terms: readonly FilterTerm[];
}

export interface ScanProgress {
  /** Records in the range of the query, before its filter. */
  readonly totalCount: number;
  readonly readCount: number;
  readonly readBytes: number;
  /** By partition: why records of it are missing. */
  readonly problems: ReadonlyMap<number, string>;
}

/** Finds the rows of a query: those that existed when it opened, and later ones by `tail`. */
export class RecordScan {
  readonly progress = {
    totalCount: 0,
    readCount: 0,
    readBytes: 0,
    problems: new Map<number, string>(),
  };
  readonly #query: RecordQuery;
  readonly #walks: ReadonlyMap<number, PartitionWalk>;
  readonly #merge: TimeMerge<RecordRow>;
  /** Where `tail` goes on, by partition. */
  readonly #tails: Map<number, number>;

  static async open(query: RecordQuery): Promise<RecordScan> {
    const { from, floors } = query;
    const places = await queriedPlaces(query);
    const isByTime = typeof from === "object" && "timestampMs" in from;
    const offset = typeof from === "object" && "offset" in from ? Number(from.offset) : 0;
    const [startOf, endOf] = await Promise.all([
      lookUpOffsets(places, isByTime ? from : "earliest"),
      lookUpOffsets(places, "latest"),
    ]);
    const spans = places.flatMap((place) => {
      const { partition } = place;
      const [first, end] = [startOf(place), endOf(place)];
      if (first === undefined || end === undefined) return [];
      return [{ partition, end, start: Math.max(first, offset, floors?.get(partition) ?? 0) }];
    });
    const scan = new RecordScan(query, spans);
    for (const { partition } of places) {
      if (!scan.#tails.has(partition)) scan.progress.problems.set(partition, NO_LEADER);
    }
    return scan;
  }

  private constructor(query: RecordQuery, spans: readonly OffsetSpan[]) {
    const filled = spans.filter(({ start, end }) => start < end);
    this.#query = query;
    this.#walks = new Map(
      filled.map((span) => [span.partition, new PartitionWalk(query.topic, span)]),
    );
    this.#merge = new TimeMerge(
      [...this.#walks.keys()],
      query.from === "newest" ? "newest" : "oldest",
    );
    this.#tails = new Map(spans.map(({ partition, end }) => [partition, end]));
    this.progress.totalCount = totalOf(filled, ({ start, end }) => end - start);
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
    return { rows, isDone: this.#merge.isDone, progress: this.progress };
  }

  /** Rows that have arrived, newest first. Far behind, it skips ahead and counts what it left out. */
  async tail() {
    const spans = await this.#arrivals();
    const isBehind = totalOf(spans, ({ start, end }) => end - start) > TAIL_BACKLOG_MAX;
    const keptCount = isBehind ? Math.ceil(TAIL_KEPT_RECORDS / spans.length) : Infinity;
    const merge = new TimeMerge<RecordRow>([], "newest");
    let skippedCount = 0;
    for (const span of spans) {
      const { partition, end } = span;
      const start = Math.max(span.start, end - keptCount);
      const read = readBlock(
        this.#query.topic,
        { ...span, start },
        Math.ceil(TAIL_BYTES / spans.length),
      );
      // After a failure the position stays, so the next turn reads the same records.
      const block = await read.catch(() => undefined);
      if (block === undefined) continue;
      const next = Math.min(end, block.end);
      const rows = this.#rowsOf(partition, recordsWithin(block, start, next), block);
      merge.add(partition, { rows: rows.toReversed(), isDone: true });
      skippedCount += start - span.start;
      this.progress.totalCount += next - span.start;
      this.#tails.set(partition, next);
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
      const start = Math.max(this.#tails.get(partition) ?? 0, startOf(place) ?? 0);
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
    if (problems.get(partition) !== NO_LEADER) return;
    problems.delete(partition);
    if (this.#tails.has(partition)) return;
    // Its older records would appear at the top as if they were new.
    this.#tails.set(partition, end);
    problems.set(partition, "it had no leader when this list was read");
  }

  async #step(partition: number): Promise<void> {
    const walk = this.#walks.get(partition);
    if (walk === undefined) return;
    const isBackward = this.#query.from === "newest";
    let rows: readonly RecordRow[] = [];
    let last: RecordView | undefined;
    let expectedCount = walk.leftCount;
    try {
      await walk[isBackward ? "backward" : "forward"]((records, block) => {
        rows = rows.concat(this.#rowsOf(partition, records, block));
        last ??= records.at(isBackward ? 0 : -1);
        expectedCount -= records.length;
      });
      // The total began as a count of offsets, and compaction leaves some without a record.
      this.progress.totalCount -= expectedCount - walk.leftCount;
      this.#merge.add(partition, {
        rows: isBackward ? rows.toReversed() : rows,
        last,
        isDone: walk.isDone,
      });
    } catch (error) {
      this.progress.problems.set(partition, CodedError.from(error).message);
      this.#merge.add(partition, { rows: [], isDone: true });
    }
  }

  #rowsOf(
    partition: number,
    records: readonly RecordView[],
    block: RecordBlock,
  ): readonly RecordRow[] {
    this.progress.readCount += records.length;
    this.progress.readBytes += block.sizeBytes;
    if (block.problem !== undefined) this.progress.problems.set(partition, block.problem);
    return records
      .filter((record) => meetsFilter(record, this.#query.terms))
      .map((record) => recordRow(partition, record));
  }
}

async function queriedPlaces({ topic, partition }: RecordQuery): Promise<readonly LedPlace[]> {
  const places = (await placesOf([topic])).filter(
    (place) => place.partition === (partition ?? place.partition),
  );
  if (places.length > 0) return places;
  const what = partition === undefined ? `topic ${topic}` : `partition ${topic}/${partition}`;
  throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `there is no ${what}`);
}
