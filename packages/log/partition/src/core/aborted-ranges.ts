import { type AbortedRange, firstOffsetInRanges, isInRanges } from "@stratalog/record-batch";
import { decodeTriples, encodeTriples } from "./triples.ts";

/** Ranges are stored and forgotten in pages, so that a snapshot writes only the newest again. */
const PAGE_RANGES = 1_024;

interface Page {
  readonly number: number;
  readonly ranges: AbortedRange[];
  /** Undefined after a change. */
  encoded: Uint8Array | undefined;
}

/**
 * The aborted transactions of a partition.
 *
 * Invariants: ranges are in the order of their ends, and those of one producer do not overlap.
 */
export class AbortedRanges {
  #pages: Page[] = [];
  readonly #byProducer = new Map<number, AbortedRange[]>();
  /** The ranges that no later one covers. Their starts ascend too, so they can be searched. */
  #outermost: AbortedRange[] = [];
  #count = 0;
  #forgottenBelow = 0;

  get count(): number {
    return this.#count;
  }

  /** Ranges below this offset may be missing. */
  get forgottenBelow(): number {
    return this.#forgottenBelow;
  }

  add(range: AbortedRange): void {
    let page = this.#pages.at(-1);
    if (page === undefined || page.ranges.length === PAGE_RANGES) {
      page = { number: (page?.number ?? 0) + 1, ranges: [], encoded: undefined };
      this.#pages.push(page);
    }
    page.ranges.push(range);
    page.encoded = undefined;
    this.#index(range);
  }

  has(producerId: number, offset: number): boolean {
    return isInRanges(this.#byProducer.get(producerId) ?? [], offset);
  }

  /** The lowest offset from `from` on that lies in any range; Infinity when there is none. */
  firstOffsetFrom(from: number): number {
    return firstOffsetInRanges(this.#outermost, from);
  }

  all(): readonly AbortedRange[] {
    return this.#pages.flatMap(({ ranges }) => ranges);
  }

  /** Forgets the pages that end at or below an offset. */
  forgetBelow(offset: number): void {
    const keptFrom = this.#pages.findIndex((page) => endOf(page) > offset);
    const counts = new Map<number, number>();
    let outermostCount = 0;
    for (const page of this.#pages.splice(0, keptFrom === -1 ? Infinity : keptFrom)) {
      this.#count -= page.ranges.length;
      this.#forgottenBelow = endOf(page);
      for (const range of page.ranges) {
        counts.set(range[0], (counts.get(range[0]) ?? 0) + 1);
        if (range === this.#outermost[outermostCount]) outermostCount++;
      }
    }
    if (outermostCount > 0) this.#outermost = this.#outermost.slice(outermostCount);
    // Each removal from the front of a long array moves all of it, so each producer gets only one.
    for (const [producerId, count] of counts) {
      const ranges = this.#byProducer.get(producerId) as AbortedRange[];
      if (count === ranges.length) this.#byProducer.delete(producerId);
      else ranges.splice(0, count);
    }
  }

  /** The pages by number. One that has not changed is the same array as before. */
  save(): readonly (readonly [number, Uint8Array])[] {
    return this.#pages.map((page) => [page.number, (page.encoded ??= encodeTriples(page.ranges))]);
  }

  restore(pages: readonly (readonly [number, Uint8Array])[]): void {
    this.#pages = pages
      .map(([number, encoded]) => ({ number, ranges: decodeTriples(encoded), encoded }))
      .toSorted((a, b) => a.number - b.number);
    this.#byProducer.clear();
    this.#outermost = [];
    this.#count = 0;
    for (const range of this.all()) this.#index(range);
  }

  #index(range: AbortedRange): void {
    this.#byProducer.getOrInsert(range[0], []).push(range);
    while ((this.#outermost.at(-1)?.[1] ?? -1) >= range[1]) this.#outermost.pop();
    this.#outermost.push(range);
    this.#count++;
  }
}

function endOf({ ranges }: Page): number {
  return (ranges.at(-1) as AbortedRange)[2];
}
