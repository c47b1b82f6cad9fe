import type { PartContext } from "@stratalog/partition";
import { type PickedRecord, sparseBatchesOf } from "@stratalog/record-batch";
import type { KeyHash } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type IndexSpan, type Posting } from "../core/posting.ts";
import type { KeyReadRequest, KeyReadResult } from "../ports/partition-keys.ts";
import { revisionOf } from "./append-check.ts";
import { indexNotReady } from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** Most keys have fewer records than this, so one search of all runs finds all of them. */
const RECENT_POSTINGS_MAX = 256;
/** A read of so few records needs no slot of the `ReadScheduler`. */
const SHORT_RECORDS_MAX = 16;

/** One read of a key's records. Its end offset must be committed and indexed. */
export class KeyReader {
  readonly #state: PartContext["state"];
  readonly #clock: PartContext["clock"];
  readonly #options: IndexOptions;
  readonly #index: ReplicaIndex;
  readonly #request: KeyReadRequest;
  readonly #readableSpan: IndexSpan;
  readonly #hash: KeyHash;
  readonly #deadlineMs: number;
  /** The key's newest postings in the requested span, newest first. */
  #recent: readonly Posting[] = [];

  constructor(
    { state, clock }: PartContext,
    options: IndexOptions,
    index: ReplicaIndex,
    request: KeyReadRequest & { readonly endOffset: number },
  ) {
    this.#state = state;
    this.#clock = clock;
    this.#options = options;
    this.#index = index;
    this.#request = request;
    this.#hash = index.rules.hasher.hash("key", request.key).slice();
    this.#deadlineMs = clock.monotonicMs() + (request.maxReadMs ?? Infinity);
    this.#readableSpan = { fromOffset: state.log.logStartOffset, endOffset: request.endOffset };
  }

  async read(): Promise<KeyReadResult> {
    const { direction, maxRecords, findsDeletion } = this.#request;
    const { endOffset } = this.#readableSpan;
    const span = this.#requestedSpan();
    const isForwards = direction === "forwards";
    const recentMax = Math.min(RECENT_POSTINGS_MAX, isForwards ? Infinity : maxRecords + 1);
    const recent = await this.#find(span, recentMax);
    this.#recent = recent;
    const hasNewest = span.endOffset === endOffset && recent.length > 0;
    const [newest] = hasNewest ? recent : await this.#find(this.#readableSpan, 1);
    const isLong = recent.length === RECENT_POSTINGS_MAX && maxRecords > SHORT_RECORDS_MAX;
    // A read that gets no slot returns one record.
    const { offsets, tombstone } =
      (isLong ? await this.#inSlot(maxRecords, () => this.#search(span, maxRecords)) : undefined) ??
      (await this.#search(span, isLong ? 1 : maxRecords));
    const { records, count } = await this.#readRecords(offsets.page);
    const nextOffset = offsets.page[count] ?? offsets.next;
    const batches = sparseBatchesOf(records);
    const page = { batches, revision: revisionOf(newest), endOffset, nextOffset };
    return findsDeletion === true ? { ...page, liveOffset: (tombstone ?? -1) + 1 } : page;
  }

  /** Finds the offsets of a page, and the newest tombstone in or after it if that is wanted. */
  async #search(span: IndexSpan, maxRecords: number) {
    const { direction, findsDeletion = false, skipsDeleted = false } = this.#request;
    const recent = this.#recent;
    const hasAll = recent.length < RECENT_POSTINGS_MAX;
    if (direction === "backwards") {
      const postings = hasAll ? recent : await this.#find(span, maxRecords + 1);
      const offsets = pageOf(postings, maxRecords);
      // The page is empty if an erasure has removed it, and the reader must learn of the mark.
      const oldest = offsets.page.at(-1) ?? Math.max(span.fromOffset, span.endOffset);
      return { offsets, tombstone: findsDeletion ? await this.#findTombstone(oldest) : undefined };
    }
    let tombstone: number | undefined;
    if (findsDeletion || skipsDeleted) {
      [tombstone] = recent.filter(isFlagged).map(offsetOfPosting);
      if (!hasAll) tombstone ??= await this.#findTombstone(span.fromOffset);
    }
    const fromOffset = (skipsDeleted ? tombstone : undefined) ?? span.fromOffset;
    const live = recent.filter((posting) => offsetOfPosting(posting) >= fromOffset);
    const postings =
      hasAll || live.length < recent.length
        ? live.toReversed()
        : await this.#orNotReady(
            this.#index.store.findOldest(this.#hash, { ...span, fromOffset }, maxRecords + 1),
          );
    return { offsets: pageOf(postings, maxRecords), tombstone };
  }

  /** `count` includes the offsets whose records were deleted or compacted away. */
  async #readRecords(
    offsets: readonly number[],
  ): Promise<{ records: readonly PickedRecord[]; count: number }> {
    const { maxBytes } = this.#request;
    const { inflate } = this.#options;
    const records: PickedRecord[] = [];
    let count = 0;
    let sizeBytes = 0;
    const step = async (): Promise<true> => {
      const rest = { offsets: offsets.slice(count), maxBytes: maxBytes - sizeBytes };
      const read = await this.#state.log.readRecords({ ...rest, inflate, isOver: this.#isOver });
      for (const record of read.records) records.push(record);
      count += read.count;
      sizeBytes += read.sizeBytes;
      return true;
    };
    while (count < offsets.length && sizeBytes < maxBytes && (count === 0 || !this.#isOver())) {
      const leftCount = offsets.length - count;
      if (leftCount <= SHORT_RECORDS_MAX) await step();
      else if ((await this.#inSlot(leftCount, step)) === undefined) {
        // A reader that gets no slot must still advance, or it would ask for this page for ever.
        if (count === 0) return await this.#readRecords(offsets.slice(0, 1));
        break;
      }
    }
    return { records, count };
  }

  /** Resolves with undefined, and does not run `step`, if the read ends before it has a slot. */
  async #inSlot<T>(recordCount: number, step: () => Promise<T>): Promise<T | undefined> {
    if (this.#isOver()) return undefined;
    const waitMs = this.#deadlineMs - this.#clock.monotonicMs();
    return await this.#options.readScheduler.run(recordCount, waitMs, async () =>
      this.#isOver() ? undefined : await step(),
    );
  }

  readonly #isOver = (): boolean =>
    this.#clock.monotonicMs() >= this.#deadlineMs || this.#request.isCancelled?.() === true;

  #requestedSpan(): IndexSpan {
    const { direction, fromOffset: wanted } = this.#request;
    const { fromOffset, endOffset } = this.#readableSpan;
    return direction === "forwards"
      ? { fromOffset: Math.max(fromOffset, wanted ?? 0), endOffset }
      : { fromOffset, endOffset: Math.min(endOffset, (wanted ?? Infinity) + 1) };
  }

  #find(span: IndexSpan, countMax: number): Promise<readonly Posting[]> {
    return this.#orNotReady(this.#index.store.findCommitted(this.#hash, span, countMax));
  }

  #findTombstone(fromOffset: number): Promise<number | undefined> {
    const span = { ...this.#readableSpan, fromOffset };
    return this.#orNotReady(this.#index.tombstones.newestIn(this.#hash, span));
  }

  #orNotReady<T>(search: Promise<T>): Promise<T> {
    return search.catch((error: unknown) => {
      throw indexNotReady(this.#state.name, error);
    });
  }
}

/** The offsets of the first postings, and the offset that follows them. */
function pageOf(postings: readonly Posting[], maxRecords: number) {
  const offsets = postings.slice(0, maxRecords + 1).map(offsetOfPosting);
  return { page: offsets.slice(0, maxRecords), next: offsets[maxRecords] };
}
