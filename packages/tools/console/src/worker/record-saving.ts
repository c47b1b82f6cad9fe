import { CodedError } from "@stratalog/base";
import {
  CSV_HEADING,
  csvLine,
  type ExportFormat,
  exportLine,
  FILE_SIZE_MAX,
} from "../core/record-export.ts";
import type { ScanProgress } from "../core/scan-progress.ts";
import { TimeMerge } from "../core/time-merge.ts";
import { type RecordQuery, RecordScan } from "./record-scan.ts";

const STEP_LINES = 10_000;

interface Line {
  readonly partition: number;
  readonly timestampMs: number;
  readonly text: string;
}

export interface SavingProgress {
  readonly scan: ScanProgress;
  readonly lineCount: number;
  /** Nothing more can be read at present. A lost partition may still respond later. */
  readonly isDone: boolean;
  /** Set when the file is full: the time of the first match that it leaves out. */
  readonly cutAtMs: number | undefined;
}

/**
 * Collects every match of a query for a file. It reads in the direction of the query, so a full
 * file has the records that the list begins with.
 */
export class RecordSaving {
  readonly #scan: RecordScan<Line>;
  readonly #isBackward: boolean;
  readonly #heading: string;
  /** By partition, in the order of reading. */
  readonly #lines = new Map<number, Line[]>();
  #lineCount = 0;
  #size = 0;
  #isDone = false;
  #cutAtMs: number | undefined;

  static async open(query: RecordQuery, format: ExportFormat): Promise<RecordSaving> {
    const scan = await RecordScan.open(query, (partition, record): Line => {
      const placed = { ...record, partition };
      const text = format === "CSV" ? csvLine(placed) : exportLine(query.topic, placed);
      return { partition, timestampMs: record.timestampMs, text };
    });
    return new RecordSaving(scan, query, format);
  }

  private constructor(scan: RecordScan<Line>, query: RecordQuery, format: ExportFormat) {
    this.#scan = scan;
    this.#isBackward = query.from === "newest";
    this.#heading = format === "CSV" ? `${CSV_HEADING}\n` : "";
  }

  /** Does one round of reads. Once the other partitions are done, it asks for the lost ones. */
  async more(): Promise<SavingProgress> {
    if (this.#cutAtMs === undefined) {
      if (this.#isDone && this.#scan.progress.lost.size > 0) await this.#resume();
      const { rows, isDone } = await this.#scan.more(STEP_LINES);
      this.#keep(rows);
      this.#isDone = isDone || this.#cutAtMs !== undefined;
    }
    return {
      scan: this.#scan.progress,
      lineCount: this.#lineCount,
      isDone: this.#isDone,
      cutAtMs: this.#cutAtMs,
    };
  }

  /** The lines so far, oldest first. The scan's order is not used, as a partition may have been late. */
  file(): Blob {
    const merge = new TimeMerge<Line>([], "oldest");
    for (const [partition, lines] of [...this.#lines].sort(([a], [b]) => a - b))
      merge.add(partition, { rows: this.#isBackward ? lines.toReversed() : lines, isDone: true });
    const parts = [new Blob([this.#heading])];
    while (!merge.isDone) {
      const texts = merge.take(STEP_LINES).map(({ text }) => text);
      parts.push(new Blob([texts.join("\n"), "\n"]));
    }
    return new Blob(parts);
  }

  async #resume(): Promise<void> {
    try {
      await this.#scan.resume();
    } catch (error) {
      // The partitions stay lost, and the next round asks again.
      if (!CodedError.from(error).retriable) throw error;
    }
  }

  #keep(added: readonly Line[]): void {
    for (const line of added) {
      this.#size += line.text.length + 1;
      if (this.#size > FILE_SIZE_MAX) {
        this.#cutAtMs = line.timestampMs;
        return;
      }
      const lines = this.#lines.get(line.partition) ?? [];
      this.#lines.set(line.partition, lines);
      lines.push(line);
      this.#lineCount++;
    }
  }
}
