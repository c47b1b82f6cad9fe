import type { JobOutcome, JobRange, OutcomeRange } from "../job.ts";
import { OUTCOME_PAGE_RANGES } from "../queue-limits.ts";
import { OutcomePage } from "./outcome-page.ts";

/**
 * How the jobs that have left a queue ended. It lists only the exceptions, so a success costs
 * nothing: a job that is not listed is done from `knownFrom` on, and unknown below it.
 *
 * Pages are ordered by age and not by offset. So a job that ends long after its neighbours is
 * remembered as long as any other, and a snapshot writes only the newest pages again.
 */
export class OutcomeTable {
  #knownFrom: number;
  /** The newest first. Only that one changes, and it overrides the others. */
  readonly #pages: OutcomePage[];
  #size: number;

  constructor(knownFrom: number, pages: readonly OutcomePage[] = []) {
    this.#knownFrom = knownFrom;
    this.#pages = [...pages];
    this.#size = pages.reduce((sum, { ranges }) => sum + ranges.length, 0);
  }

  get knownFrom(): number {
    return this.#knownFrom;
  }

  get pages(): readonly OutcomePage[] {
    return this.#pages;
  }

  /** The number of listed ranges. */
  get size(): number {
    return this.#size;
  }

  clone(): OutcomeTable {
    const pages = this.#pages.map((page, at) =>
      at === 0 ? new OutcomePage(page.id, page.ranges) : page,
    );
    return new OutcomeTable(this.#knownFrom, pages);
  }

  add({ offset, count }: JobRange, outcome: JobOutcome): void {
    const listedCount = outcome === "done" ? Math.min(count, this.#knownFrom - offset) : count;
    if (listedCount <= 0) return;
    let page = this.#pages[0];
    if (page === undefined || page.ranges.length >= OUTCOME_PAGE_RANGES) {
      page = new OutcomePage((page?.id ?? 0) + 1);
      this.#pages.unshift(page);
    }
    this.#size -= page.ranges.length;
    page.set({ offset, count: listedCount, outcome });
    this.#size += page.ranges.length;
  }

  /** The outcomes of [from, end). They are meaningful only for jobs that have left the queue. */
  *within(from: number, end: number): Generator<OutcomeRange> {
    for (let offset = from; offset < end;) {
      const range = this.#rangeAt(offset, end);
      yield range;
      offset += range.count;
    }
  }

  /** Drops the oldest page. Its jobs must not count as done, so `knownFrom` passes them. */
  forgetOldest(): void {
    const page = this.#pages.pop();
    if (page === undefined) return;
    this.#size -= page.ranges.length;
    this.#knownFrom = Math.max(this.#knownFrom, page.endOffset);
  }

  #rangeAt(offset: number, end: number): OutcomeRange {
    let count = end - offset;
    for (const page of this.#pages) {
      const next = page.rangeAfter(offset);
      if (next === undefined) continue;
      const distance = next.offset - offset;
      if (distance <= 0) return { ...next, offset, count: Math.min(count, distance + next.count) };
      count = Math.min(count, distance);
    }
    if (offset >= this.#knownFrom) return { offset, count, outcome: "done" };
    return { offset, count: Math.min(count, this.#knownFrom - offset), outcome: "unknown" };
  }
}
