interface Timed {
  readonly timestampMs: number;
}

interface Source<Row> {
  /** The next row is the last one. */
  rows: Row[];
  /** Rank of the last record that was read, whether or not it became a row. */
  frontier: number;
  isDone: boolean;
}

/**
 * Merges the rows of partitions by time, and keeps the order within each. A row leaves only when
 * every other partition has been read up to its time, so the next page is the next.
 */
export class TimeMerge<Row extends Timed> {
  readonly #sources = new Map<number, Source<Row>>();
  /** Turns a time into a rank; the lowest rank leaves first. */
  readonly #sign: number;

  constructor(partitions: readonly number[], order: "newest" | "oldest") {
    this.#sign = order === "oldest" ? 1 : -1;
    for (const partition of partitions) {
      this.#sources.set(partition, { rows: [], frontier: -Infinity, isDone: false });
    }
  }

  get isDone(): boolean {
    return this.#first() === undefined;
  }

  /** Partitions that must be read further, the most urgent first. */
  get starved(): readonly number[] {
    return [...this.#sources]
      .filter(([, { rows, isDone }]) => rows.length === 0 && !isDone)
      .sort(([, a], [, b]) => a.frontier - b.frontier || 0)
      .map(([partition]) => partition);
  }

  /** Adds a starved partition's next rows in their order. `last` is the last record that was read. */
  add(
    partition: number,
    read: { rows: readonly Row[]; last?: Timed | undefined; isDone: boolean },
  ): void {
    const frontier = read.last === undefined ? -Infinity : this.#sign * read.last.timestampMs;
    this.#sources.set(partition, { rows: read.rows.toReversed(), frontier, isDone: read.isDone });
  }

  /** The next rows whose order is certain. */
  take(countMax: number): Row[] {
    const rows: Row[] = [];
    while (rows.length < countMax) {
      const row = this.#first()?.rows.pop();
      if (row === undefined) break;
      rows.push(row);
    }
    return rows;
  }

  #first(): Source<Row> | undefined {
    let first: Source<Row> | undefined;
    let lowest = Infinity;
    for (const source of this.#sources.values()) {
      const head = source.rows.at(-1);
      if (head === undefined && source.isDone) continue;
      const rank = head === undefined ? source.frontier : this.#sign * head.timestampMs;
      if (rank < lowest || (rank === lowest && head !== undefined)) {
        first = source;
        lowest = rank;
      }
    }
    return first;
  }
}
