import type { KeyHash } from "../core/key-hash.ts";
import { type IndexSpan, isFlagged, offsetOfPosting } from "../core/posting.ts";
import type { PostingStore } from "./posting-store.ts";

/** A span that was searched, and the offset of the key's newest tombstone in it. */
interface Searched extends IndexSpan {
  readonly tombstone: number | undefined;
}

const REMEMBERED_KEYS_MAX = 64;

/**
 * Finds a key's newest tombstone, which takes a pass through all later postings. It remembers the
 * last searches, so that a reader of many pages causes only one such pass.
 */
export class TombstoneFinder {
  readonly #store: PostingStore;
  readonly #searched = new Map<string, Searched>();

  constructor(store: PostingStore) {
    this.#store = store;
  }

  /** The offset of the newest tombstone within a committed span. */
  async newestIn(hash: KeyHash, span: IndexSpan): Promise<number | undefined> {
    const { fromOffset, endOffset } = span;
    const name = hash.join();
    let known = this.#searched.get(name);
    if (known === undefined || known.endOffset > endOffset || known.endOffset < fromOffset) {
      known = { fromOffset: endOffset, endOffset, tombstone: undefined };
    }
    const tombstone =
      (await this.#search(hash, { fromOffset: known.endOffset, endOffset })) ??
      known.tombstone ??
      (await this.#search(hash, { fromOffset, endOffset: known.fromOffset }));
    this.#searched.delete(name);
    const searched = { fromOffset: Math.min(fromOffset, known.fromOffset), endOffset, tombstone };
    this.#searched.set(name, searched);
    const [oldest = name] = this.#searched.keys();
    if (this.#searched.size > REMEMBERED_KEYS_MAX) this.#searched.delete(oldest);
    return (tombstone ?? -1) >= fromOffset ? tombstone : undefined;
  }

  /** Searches one run at a time to limit memory. */
  async #search(hash: KeyHash, span: IndexSpan): Promise<number | undefined> {
    const ends = this.#store.runs.map(({ info }) => info.endOffset);
    const starts = [span.fromOffset, ...ends.filter((end) => end > span.fromOffset)];
    let { endOffset } = span;
    for (const fromOffset of starts.toReversed()) {
      if (fromOffset >= endOffset) continue;
      const postings = await this.#store.findCommitted(hash, { fromOffset, endOffset }, Infinity);
      const tombstone = postings.find(isFlagged);
      if (tombstone !== undefined) return offsetOfPosting(tombstone);
      endOffset = fromOffset;
    }
    return undefined;
  }
}
