import type { PartContext } from "@stratalog/partition";
import type { KeyHash } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type IndexSpan, type Posting } from "../core/posting.ts";
import type { KeyReadRequest, KeyReadResult } from "../ports/partition-keys.ts";
import { revisionOf } from "./append-check.ts";
import { indexNotReady } from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import { RecordPicker } from "./record-picker.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** Most keys have fewer records than this, so one search of all runs finds all of them. */
const RECENT_POSTINGS_MAX = 256;

/** One read of a key's records. Its end offset must be committed and indexed. */
export class KeyReader {
  readonly #state: PartContext["state"];
  readonly #clock: PartContext["clock"];
  readonly #options: IndexOptions;
  readonly #index: ReplicaIndex;
  readonly #request: KeyReadRequest;
  readonly #readableSpan: IndexSpan;
  readonly #hash: KeyHash;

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
    this.#readableSpan = { fromOffset: state.log.logStartOffset, endOffset: request.endOffset };
  }

  async read(): Promise<KeyReadResult> {
    const { direction, maxRecords, maxBytes, maxReadMs = Infinity, findsDeletion } = this.#request;
    const { endOffset } = this.#readableSpan;
    const span = this.#requestedSpan();
    const isForwards = direction === "forwards";
    const recent = await this.#find(span, isForwards ? RECENT_POSTINGS_MAX : maxRecords + 1);
    const hasNewest = span.endOffset === endOffset && recent.length > 0;
    const [newest] = hasNewest ? recent : await this.#find(this.#readableSpan, 1);
    const postings = isForwards ? await this.#oldestFirst(span, recent) : recent;
    const offsets = postings.slice(0, maxRecords + 1).map(offsetOfPosting);
    const { inflate } = this.#options;
    const source = { log: this.#state.log, clock: this.#clock, inflate, endOffset };
    const picker = new RecordPicker(source, offsets.slice(0, maxRecords));
    const { batches, count } = await picker.pick(maxBytes, maxReadMs);
    const page = { batches, revision: revisionOf(newest), endOffset, nextOffset: offsets[count] };
    if (findsDeletion !== true) return page;
    const oldestOffset = offsets[isForwards ? 0 : count - 1] ?? endOffset;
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

  #requestedSpan(): IndexSpan {
    const { direction, fromOffset: wanted } = this.#request;
    const { fromOffset, endOffset } = this.#readableSpan;
    return direction === "forwards"
      ? { fromOffset: Math.max(fromOffset, wanted ?? 0), endOffset }
      : { fromOffset, endOffset: Math.min(endOffset, (wanted ?? Infinity) + 1) };
  }

  /**
   * Returns enough of a span's oldest postings for a page. A run stores a key's postings newest
   * first, so if `recent` does not have them all, this reads whole runs and reverses each.
   */
  async #oldestFirst(span: IndexSpan, recent: readonly Posting[]): Promise<readonly Posting[]> {
    if (recent.length < RECENT_POSTINGS_MAX) return recent.toReversed();
    const ends = this.#index.store.runs.map(({ facts }) => facts.endOffset);
    let found: readonly Posting[] = [];
    let { fromOffset } = span;
    for (const endOffset of [...ends.filter((end) => end < span.endOffset), span.endOffset]) {
      if (endOffset <= fromOffset || found.length > this.#request.maxRecords) continue;
      found = found.concat((await this.#find({ fromOffset, endOffset }, Infinity)).toReversed());
      fromOffset = endOffset;
    }
    return found;
  }

  #find(span: IndexSpan, countMax: number): Promise<readonly Posting[]> {
    return this.#index.store.findCommitted(this.#hash, span, countMax).catch((error: unknown) => {
      throw indexNotReady(this.#state.name, error);
    });
  }
}
