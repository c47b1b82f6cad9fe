import type { PartContext } from "@stratalog/partition";
import {
  BATCH_HEADER_BYTES,
  BatchCutter,
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  recordCountOf,
} from "@stratalog/record-batch";
import type { JobRange } from "../core/job.ts";
import { countOf, endOf } from "../core/job-run.ts";
import { BatchExcerpts } from "./fair/batch-excerpts.ts";

/** Decompresses a batch. If the result is still compressed, the batch is unreadable. */
export type Inflate = (batch: Uint8Array) => Promise<Uint8Array>;

const READ_BYTES_MAX = 1024 * 1024;
/**
 * How many batches stay decoded. Otherwise, workers that take single jobs would decode one per job.
 */
const KEPT_BATCHES_MAX = 4;

/** A stored batch, with its cached decompressed form and cutter. */
interface KeptBatch {
  readonly stored: Uint8Array;
  plain?: Promise<Uint8Array>;
  cutter?: BatchCutter | undefined;
  /** Where a scattered read has stopped in the batch. */
  resumeOffset?: number | undefined;
}

/** The records of some jobs. Those from `stopOffset` on are omitted, because of the byte limit. */
export interface ReadRecords {
  readonly batches: readonly Uint8Array[];
  readonly bytes: number;
  readonly stopOffset: number | undefined;
}

/** Reads the records of a partition for its queues. */
export class JobRecords {
  /** The average size of recent jobs. A take must estimate its size before it reads any record. */
  jobBytes = 1024;
  readonly #state: PartContext["state"];
  readonly #inflate: Inflate;
  /** By base offset, with the most recently used batch last. */
  readonly #kept = new Map<number, KeptBatch>();
  readonly #excerpts = new BatchExcerpts();
  /** The log's erased offset when the kept batches were read. */
  #erasedOffset: number | undefined;

  constructor(state: PartContext["state"], inflate: Inflate) {
    this.#state = state;
    this.#inflate = inflate;
  }

  /**
   * Reads batches below the stable offset, including aborted ones, starting with the one that
   * contains `offset`. Synchronous when they are in memory.
   */
  batchesFrom(
    offset: number,
    maxBytes = READ_BYTES_MAX,
  ): ReturnType<PartContext["state"]["readBatches"]> {
    const { stableOffset: endOffset } = this.#state;
    return this.#state.readBatches({ fromOffset: offset, endOffset, maxBytes });
  }

  /** A batch without compression; synchronous when it has none. */
  plain(stored: Uint8Array): Uint8Array | Promise<Uint8Array> {
    if (compressionTypeOf(stored, 0) === "none") return stored;
    this.#forgetErased();
    const kept = this.#keep(stored);
    kept.plain ??= this.#inflate(stored).catch((error: unknown) => {
      this.#kept.delete(baseOffsetOf(stored, 0));
      throw error;
    });
    return kept.plain;
  }

  /**
   * The records of ascending ranges. Deleted and unreadable ones are missing. Only the first record
   * may exceed `maxBytes`, and it is then the only one. `isScattered` says that later reads will
   * continue in many batches.
   */
  async read(
    ranges: readonly JobRange[],
    maxBytes: number,
    isScattered = false,
  ): Promise<ReadRecords> {
    this.#forgetErased();
    const batches: Uint8Array[] = [];
    let bytes = 0;
    let stopOffset: number | undefined;
    const wanted = new WantedJobs(ranges);
    const atHand: Uint8Array[] = [];
    for (let next; stopOffset === undefined && (next = wanted.first) !== undefined;) {
      if (bytes > 0 && bytes >= maxBytes) return this.#result(batches, next.offset);
      const excerpt = isScattered ? this.#excerptFor(next.offset, wanted) : undefined;
      const stored = excerpt?.batch ?? atHand.shift() ?? this.#keptWith(next.offset);
      if (stored === undefined) atHand.push(...(await this.#readAt(next, wanted)));
      if (stored === undefined || endOffsetOf(stored, 0) <= next.offset) continue;
      const within = wanted.takeBelow(endOffsetOf(stored, 0));
      const isWhole = countOf(within) === recordCountOf(stored, 0);
      const fits = bytes + stored.length <= maxBytes || recordCountOf(stored, 0) === 1;
      const last = isScattered ? within.at(-1) : undefined;
      const leftBytes = maxBytes - bytes - BATCH_HEADER_BYTES;
      const cut =
        isWhole && fits
          ? { batch: stored, stopOffset: undefined }
          : (excerpt?.cutter ?? (await this.#cutterOf(stored, last)))?.cut(within, leftBytes);
      if (cut === undefined || recordCountOf(cut.batch, 0) === 0) continue;
      if (bytes > 0 && bytes + cut.batch.length > maxBytes) {
        return this.#result(batches, next.offset);
      }
      batches.push(cut.batch);
      bytes += cut.batch.length;
      stopOffset = cut.stopOffset;
    }
    return this.#result(batches, stopOffset);
  }

  /** Frees the memory of open batches. */
  forget(): void {
    this.#kept.clear();
    this.#excerpts.clear();
  }

  /** A kept batch may have records that an erasure has since removed from the log. */
  #forgetErased(): void {
    const { erasedOffset } = this.#state.log;
    if (erasedOffset !== this.#erasedOffset) this.forget();
    this.#erasedOffset = erasedOffset;
  }

  #result(batches: readonly Uint8Array[], stopOffset: number | undefined): ReadRecords {
    const bytes = batches.reduce((sum, { length }) => sum + length, 0);
    const recordCount = batches.reduce((sum, batch) => sum + recordCountOf(batch, 0), 0);
    if (recordCount > 0) this.jobBytes = Math.ceil(bytes / recordCount);
    return { batches, bytes, stopOffset };
  }

  /**
   * Reads the batches of the next wanted jobs. If there are none, it drops those jobs from
   * `wanted`.
   */
  async #readAt({ offset, count }: JobRange, wanted: WantedJobs): Promise<readonly Uint8Array[]> {
    const read = await this.batchesFrom(offset, Math.min(count * this.jobBytes, READ_BYTES_MAX));
    if (read.kind === "batches" && read.batches.length > 0) return read.batches;
    const end = read.kind === "batches" ? read.nextOffset : this.#state.startOffset;
    wanted.takeBelow(Math.max(end, offset + 1));
    return [];
  }

  #keptWith(offset: number): Uint8Array | undefined {
    for (const [baseOffset, { stored }] of this.#kept) {
      if (baseOffset <= offset && offset < endOffsetOf(stored, 0)) return stored;
    }
    return undefined;
  }

  /** An excerpt is only used if it has all wanted jobs of its batch, so that no batch comes twice. */
  #excerptFor(offset: number, wanted: WantedJobs) {
    const excerpt = this.#excerpts.find(offset);
    if (excerpt === undefined) return undefined;
    return wanted.hasAny(excerpt.endOffset, endOffsetOf(excerpt.batch, 0)) ? undefined : excerpt;
  }

  async #cutterOf(stored: Uint8Array, resumeAfter?: JobRange): Promise<BatchCutter | undefined> {
    const kept = this.#keep(stored);
    kept.resumeOffset = resumeAfter && endOf(resumeAfter);
    if (kept.cutter !== undefined) return kept.cutter;
    const plain = await this.plain(stored);
    return (kept.cutter ??= BatchCutter.of(plain));
  }

  #keep(stored: Uint8Array): KeptBatch {
    const baseOffset = baseOffsetOf(stored, 0);
    const kept = this.#kept.get(baseOffset) ?? { stored };
    this.#kept.delete(baseOffset);
    this.#kept.set(baseOffset, kept);
    const [oldest] = this.#kept.values();
    if (this.#kept.size > KEPT_BATCHES_MAX && oldest !== undefined) this.#evict(oldest);
    return kept;
  }

  #evict({ stored, cutter, resumeOffset }: KeptBatch): void {
    this.#kept.delete(baseOffsetOf(stored, 0));
    if (cutter === undefined || resumeOffset === undefined) return;
    this.#excerpts.add(cutter, resumeOffset, endOffsetOf(stored, 0));
  }
}

/** Ascending ranges that are used up from the front. */
class WantedJobs {
  readonly #reversed: JobRange[];

  constructor(ranges: readonly JobRange[]) {
    this.#reversed = ranges.toReversed();
  }

  get first(): JobRange | undefined {
    return this.#reversed.at(-1);
  }

  hasAny(from: number, end: number): boolean {
    const next = this.#reversed.findLast((range) => endOf(range) > from);
    return next !== undefined && Math.max(from, next.offset) < end;
  }

  takeBelow(end: number): readonly JobRange[] {
    const taken: JobRange[] = [];
    for (let next; (next = this.first) !== undefined && next.offset < end;) {
      this.#reversed.pop();
      taken.push({ offset: next.offset, count: Math.min(next.count, end - next.offset) });
      if (endOf(next) > end) this.#reversed.push({ offset: end, count: endOf(next) - end });
    }
    return taken;
  }
}
