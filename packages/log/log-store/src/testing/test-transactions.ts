import { present, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import {
  type AbortedRange,
  baseOffsetOf,
  belongsToTransaction,
  producerIdOf,
} from "@stratalog/record-batch";
import type { Frame } from "../core/frame.ts";
import type { LogTransactions } from "../io/compaction/log-cleaner.ts";
import { type FramePlace, plainFrame } from "./frames.ts";

/** The transactions of a test's log, as its replica would know them. Writers count from 0. */
export class TestTransactions implements LogTransactions {
  readonly endTag = 0x01;
  /** First offsets by writer. */
  readonly open = new Map<number, number>();
  readonly #aborted: AbortedRange[] = [];

  stableOffset(highWatermark: number): number {
    return Math.min(highWatermark, ...this.open.values());
  }

  /** Notes a batch of a writer, and returns its producer id. */
  write(writer: number, offset: number): number {
    this.open.getOrInsert(writer, offset);
    return TRANSACTIONAL_PRODUCER_ID_MIN + writer;
  }

  endFrame(place: FramePlace): Frame {
    return plainFrame(place, "command", Uint8Array.of(this.endTag));
  }

  end(writer: number, endOffset: number, outcome: "commit" | "abort"): void {
    const firstOffset = present(this.open.get(writer), "open transaction");
    this.open.delete(writer);
    if (outcome === "commit") return;
    this.#aborted.push([TRANSACTIONAL_PRODUCER_ID_MIN + writer, firstOffset, endOffset]);
  }

  isAborted(batch: Uint8Array): boolean {
    const [producerId, offset] = [producerIdOf(batch, 0), baseOffsetOf(batch, 0)];
    return (
      belongsToTransaction(batch, 0) &&
      this.#aborted.some(([id, first, end]) => id === producerId && first <= offset && offset < end)
    );
  }

  abortedRanges(): readonly AbortedRange[] {
    return this.#aborted;
  }

  save(): Promise<boolean> {
    return Promise.resolve(true);
  }
}
