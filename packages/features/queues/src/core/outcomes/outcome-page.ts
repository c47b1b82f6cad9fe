import { firstWhere, present } from "@stratalog/base";
import { JOB_OUTCOMES, type OutcomeRange } from "../job.ts";
import { endOf } from "../job-run.ts";
import { VarintReader, VarintWriter } from "../varints.ts";

/** Outcomes that were listed at about the same time, ascending and without overlap. */
export class OutcomePage {
  /** Names the page's chunk in a snapshot. */
  readonly id: number;
  readonly #ranges: OutcomeRange[];
  #chunk: Uint8Array | undefined;

  constructor(id: number, ranges: readonly OutcomeRange[] = []) {
    this.id = id;
    this.#ranges = [...ranges];
  }

  static restore(id: number, chunk: Uint8Array): OutcomePage {
    const reader = new VarintReader(chunk);
    let end = 0;
    const ranges = reader.list(() => {
      const [offset, count] = [end + reader.number(), reader.number()];
      end = offset + count;
      return { offset, count, outcome: present(JOB_OUTCOMES[reader.number()], "an outcome") };
    });
    const page = new OutcomePage(id, ranges);
    page.#chunk = chunk;
    return page;
  }

  get ranges(): readonly OutcomeRange[] {
    return this.#ranges;
  }

  get endOffset(): number {
    const last = this.#ranges.at(-1);
    return last === undefined ? 0 : endOf(last);
  }

  /** The encoded form for a snapshot. The same array is returned until something changes. */
  get chunk(): Uint8Array {
    if (this.#chunk !== undefined) return this.#chunk;
    const writer = new VarintWriter().number(this.#ranges.length);
    let end = 0;
    for (const { offset, count, outcome } of this.#ranges) {
      writer
        .number(offset - end)
        .number(count)
        .number(JOB_OUTCOMES.indexOf(outcome));
      end = offset + count;
    }
    return (this.#chunk = writer.toBytes());
  }

  /** The first range that ends above an offset. */
  rangeAfter(offset: number): OutcomeRange | undefined {
    return this.#ranges[this.#indexAfter(offset)];
  }

  /** Overwrites what the page lists for a range, and joins neighbours with the same outcome. */
  set(range: OutcomeRange): void {
    const { outcome } = range;
    let [offset, end] = [range.offset, endOf(range)];
    const from = this.#indexAfter(offset - 1);
    let to = from;
    while ((this.#ranges[to]?.offset ?? Infinity) <= end) to++;
    const [first, last] = to > from ? [this.#ranges[from], this.#ranges[to - 1]] : [];
    if (first?.outcome === outcome) offset = Math.min(offset, first.offset);
    if (last?.outcome === outcome) end = Math.max(end, endOf(last));
    const pieces = [{ offset, count: end - offset, outcome }];
    if (first && first.offset < offset) pieces.unshift({ ...first, count: offset - first.offset });
    if (last && endOf(last) > end) pieces.push({ ...last, offset: end, count: endOf(last) - end });
    this.#ranges.splice(from, to - from, ...pieces);
    this.#chunk = undefined;
  }

  #indexAfter(offset: number): number {
    const ranges = this.#ranges;
    if (offset >= this.endOffset) return ranges.length;
    return firstWhere(
      0,
      ranges.length,
      (at) => endOf(present(ranges[at], "a range of the page")) > offset,
    );
  }
}
