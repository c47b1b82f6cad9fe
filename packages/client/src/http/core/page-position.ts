import { joinCursor, parseCursor } from "../../replay/core/topic-cursor.ts";
import type { RecordAnswer } from "./http-record.ts";

/** A page of records, as the gateway writes it. */
export interface RecordPageAnswer {
  readonly records: readonly RecordAnswer[];
  readonly cursor: string;
  readonly hasMore: boolean;
}

/**
 * The position of a replay within a page. A page has only the cursor at its end, but a program may
 * leave its loop after any record, and continue from there.
 */
export class PagePosition {
  /** The page's records that are before the replay's end. */
  readonly records: readonly RecordAnswer[];
  /** Whether the replay ends with this page. */
  readonly isLast: boolean;
  readonly #subject: string;
  readonly #afterPage: readonly number[];
  #offsets: number[];

  /** `endOf` gives the offset at which the replay ends in a partition. */
  constructor(page: RecordPageAnswer, endOf: (partition: number) => number) {
    const { subject, offsets } = parseCursor(page.cursor);
    this.records = page.records.filter(
      ({ partition, offset }) => Number(offset) < endOf(partition),
    );
    this.#subject = subject;
    this.#afterPage = offsets.map((offset = 0, partition) => Math.min(offset, endOf(partition)));
    this.isLast = !page.hasMore || this.#afterPage.every((offset, at) => offset === endOf(at));
    // In each partition, the page has found nothing for the program before its first record there.
    this.#offsets = [...this.#afterPage];
    for (const { partition, offset } of this.records.toReversed()) {
      this.#offsets[partition] = Number(offset);
    }
  }

  get cursor(): string {
    return joinCursor(this.#subject, this.#offsets);
  }

  /** Moves past one of the records. */
  pass({ partition, offset }: RecordAnswer): void {
    this.#offsets[partition] = Number(offset) + 1;
  }

  /** Moves past the whole page, including the offsets that had no record for the program. */
  passAll(): void {
    this.#offsets = [...this.#afterPage];
  }
}

/**
 * The end of a replay in each partition. A partition that is added later has no records before it.
 * It is never before the start, so that the replay's cursor does not move back.
 */
export function endOffsetsOf(
  end: string,
  start: string | undefined,
): (partition: number) => number {
  const ends = parseCursor(end).offsets;
  const starts = start === undefined ? [] : parseCursor(start).offsets;
  return (partition) => Math.max(ends[partition] ?? 0, starts[partition] ?? 0);
}
