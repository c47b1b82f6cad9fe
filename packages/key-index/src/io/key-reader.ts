import type { PartContext } from "@stratalog/partition";
import {
  BatchCutter,
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  recordCountOf,
} from "@stratalog/record-batch";
import { isFlagged, offsetOfPosting, type IndexSpan, type Posting } from "../core/posting.ts";
import type { KeyReadRequest, KeyReadResult } from "../ports/partition-keys.ts";
import { revisionOf } from "./append-check.ts";
import { orNotReady } from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** How many reads of the log run concurrently, so that their waits for the disk overlap. */
const PARALLEL_READS = 16;

/** One read of a key's records. Its end offset must be committed and indexed. */
export class KeyReader {
  readonly #state: PartContext["state"];
  readonly #options: IndexOptions;
  readonly #index: ReplicaIndex;
  readonly #request: KeyReadRequest;
  readonly #readableSpan: IndexSpan;
  /** Callbacks that return the memory of read batches to the log. */
  readonly #releases: (() => void)[] = [];

  constructor(
    { state }: PartContext,
    options: IndexOptions,
    index: ReplicaIndex,
    request: KeyReadRequest & { readonly endOffset: number },
  ) {
    this.#state = state;
    this.#options = options;
    this.#index = index;
    this.#request = request;
    this.#readableSpan = { fromOffset: state.log.logStartOffset, endOffset: request.endOffset };
  }

  async read(): Promise<KeyReadResult> {
    const { direction, maxRecords, findsDeletion } = this.#request;
    const [[newest], postings] = await Promise.all([
      this.#find(this.#readableSpan, 1),
      direction === "forwards" ? this.#forwards() : this.#backwards(),
    ]);
    const offsets = postings.map(offsetOfPosting);
    const { batches, count } = await this.#records(offsets.slice(0, maxRecords));
    const { endOffset } = this.#readableSpan;
    const page = { batches, revision: revisionOf(newest), endOffset, nextOffset: offsets[count] };
    if (findsDeletion !== true) return page;
    const oldestOffset = offsets[direction === "forwards" ? 0 : count - 1] ?? endOffset;
    return { ...page, liveOffset: await this.#afterNewestTombstone(oldestOffset) };
  }

  /**
   * Returns the offset after the key's newest tombstone at or above `oldestOffset`, or 0 if there
   * is none. It searches one run at a time to limit memory.
   */
  async #afterNewestTombstone(oldestOffset: number): Promise<number> {
    const ends = this.#index.store.runs.map(({ facts }) => facts.endOffset);
    let { endOffset } = this.#readableSpan;
    for (const fromOffset of [
      ...ends.filter((end) => end > oldestOffset).toReversed(),
      oldestOffset,
    ]) {
      if (fromOffset >= endOffset) continue;
      const tombstone = (await this.#find({ fromOffset, endOffset }, Infinity)).find(isFlagged);
      if (tombstone !== undefined) return offsetOfPosting(tombstone) + 1;
      endOffset = fromOffset;
    }
    return 0;
  }

  #backwards(): Promise<readonly Posting[]> {
    const { fromOffset = Infinity, maxRecords } = this.#request;
    const endOffset = Math.min(this.#readableSpan.endOffset, fromOffset + 1);
    return this.#find({ ...this.#readableSpan, endOffset }, maxRecords + 1);
  }

  /** A run stores a key's postings newest first, so this reads whole runs and reverses each. */
  async #forwards(): Promise<readonly Posting[]> {
    const { fromOffset: wanted = 0, maxRecords } = this.#request;
    const { endOffset: wholeEnd } = this.#readableSpan;
    const ends = this.#index.store.runs.map(({ facts }) => Math.min(facts.endOffset, wholeEnd));
    let found: readonly Posting[] = [];
    let fromOffset = Math.max(wanted, this.#readableSpan.fromOffset);
    for (const endOffset of [...ends, wholeEnd]) {
      if (endOffset <= fromOffset || found.length > maxRecords) continue;
      found = found.concat((await this.#find({ fromOffset, endOffset }, Infinity)).toReversed());
      fromOffset = endOffset;
    }
    return found.slice(0, maxRecords + 1);
  }

  async #find(span: IndexSpan, countMax: number): Promise<readonly Posting[]> {
    const { store, rules } = this.#index;
    const lookup = store.lookUp(
      rules.hasher.hash("key", this.#request.key).slice(),
      span,
      countMax,
    );
    await orNotReady(this.#state.name, lookup.ready);
    return lookup.postings(span);
  }

  /**
   * Reads the records at `offsets` up to the byte limit, and returns how many offsets it covered.
   * Some of the records may have been compacted away.
   */
  async #records(offsets: readonly number[]) {
    const batches: Uint8Array[] = [];
    let [count, bytes] = [0, 0];
    const stored: Uint8Array[] = [];
    let parallelCount = PARALLEL_READS;
    const storedAt = (offset: number) => stored.find((batch) => covers(batch, offset));
    while (count < offsets.length && bytes < this.#request.maxBytes) {
      const offset = offsets[count] as number;
      if (storedAt(offset) === undefined) {
        // Consecutive offsets usually come from one append, so read only the first one's batch.
        const firsts = offsets
          .slice(count, count + 4 * PARALLEL_READS)
          .filter((one, at, all) => Math.abs(one - (all[at - 1] ?? Infinity)) > 1);
        this.#releaseBatches();
        const reads = firsts.slice(0, parallelCount).map((one) => this.#batchAt(one));
        stored.splice(0, Infinity, ...(await Promise.all(reads)).flat());
        // If several reads returned the same batch, parallel reads only repeat work for this key.
        const distinct = new Set(stored.map((batch) => baseOffsetOf(batch, 0)));
        if (distinct.size < stored.length) parallelCount = 1;
      }
      const batch = storedAt(offset);
      const first = count++;
      if (batch === undefined) continue;
      while (covers(batch, offsets[count] ?? -1)) count++;
      const cut = await this.#cut(batch, offsets.slice(first, count));
      if (cut === undefined || recordCountOf(cut, 0) === 0) continue;
      batches.push(cut);
      bytes += cut.length;
    }
    this.#releaseBatches();
    return { batches, count };
  }

  #releaseBatches(): void {
    for (const release of this.#releases.splice(0)) release();
  }

  async #batchAt(fromOffset: number): Promise<readonly Uint8Array[]> {
    const { endOffset } = this.#readableSpan;
    const read = await this.#state.log.readBatches({ fromOffset, endOffset, maxBytes: 1 });
    if (read.kind !== "batches") return [];
    if (read.release !== undefined) this.#releases.push(read.release);
    return read.batches;
  }

  /** Copies the records at `offsets` into a new batch that shares no memory with the original. */
  async #cut(batch: Uint8Array, offsets: readonly number[]): Promise<Uint8Array | undefined> {
    const isPlain = compressionTypeOf(batch, 0) === "none";
    const isWhole = offsets.length === endOffsetOf(batch, 0) - baseOffsetOf(batch, 0);
    if (isPlain && isWhole) return new Uint8Array(batch);
    const ascending = offsets.toSorted((a, b) => a - b);
    const ranges = ascending.map((offset) => ({ offset, count: 1 }));
    const plain = isPlain ? batch : await this.#options.inflate(batch);
    const cutter = BatchCutter.of(plain, ascending[0], (ascending.at(-1) ?? Infinity) + 1);
    return cutter?.cut(ranges, Infinity).batch;
  }
}

function covers(batch: Uint8Array, offset: number): boolean {
  return baseOffsetOf(batch, 0) <= offset && offset < endOffsetOf(batch, 0);
}
