/** A range of lines, both ends included. */
interface LineRange {
  readonly from: number;
  readonly to: number;
}

/** Lines of an input, counted from 1 and written as `cut` writes them: `3,7-9,12-`. */
export class LineSet {
  readonly #ranges: readonly LineRange[];

  private constructor(ranges: readonly LineRange[]) {
    this.#ranges = ranges;
  }

  static readonly all = new LineSet([{ from: 1, to: Number.POSITIVE_INFINITY }]);

  /** Parses a list; undefined when it is malformed. */
  static parse(text: string): LineSet | undefined {
    const ranges: LineRange[] = [];
    for (const part of text.split(",")) {
      const match = /^(\d{1,15})(?:(-)(\d{1,15})?)?$/.exec(part.trim());
      if (match === null) return undefined;
      const from = Number(match[1]);
      const open = match[2] === undefined ? from : Number.POSITIVE_INFINITY;
      const to = match[3] === undefined ? open : Number(match[3]);
      if (from < 1 || to < from) return undefined;
      ranges.push({ from, to });
    }
    return new LineSet(ranges);
  }

  has(line: number): boolean {
    return this.#ranges.some(({ from, to }) => from <= line && line <= to);
  }

  /** The lines that are left to do: all of `lines`, and this set's lines from `next` on. */
  rest(lines: readonly number[], next: number): LineSet {
    const ranges: LineRange[] = [];
    const add = ({ from, to }: LineRange): void => {
      const last = ranges.at(-1);
      if (last !== undefined && from <= last.to + 1) {
        ranges[ranges.length - 1] = { from: last.from, to: Math.max(last.to, to) };
      } else ranges.push({ from, to });
    };
    for (const line of lines.toSorted((a, b) => a - b)) add({ from: line, to: line });
    const later = this.#ranges.filter(({ to }) => to >= next);
    for (const { from, to } of later.toSorted((a, b) => a.from - b.from)) {
      add({ from: Math.max(from, next), to });
    }
    return new LineSet(ranges);
  }

  /** Number of ranges in the text form. */
  get rangeCount(): number {
    return this.#ranges.length;
  }

  toString(): string {
    const text = ({ from, to }: LineRange): string => {
      if (from === to) return String(from);
      return `${from}-${to === Number.POSITIVE_INFINITY ? "" : to}`;
    };
    return this.#ranges.map(text).join(",");
  }
}
