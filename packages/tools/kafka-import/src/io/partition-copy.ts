import { labelOf, type SourceRange, type SourceTopic } from "../core/source-info.ts";
import type { ImportSession } from "./import-session.ts";
import type { PartitionRead, SourceChunk } from "./partition-read.ts";
import { PartitionWriter, type WriterStart } from "./partition-writer.ts";
import { checkImporting } from "./target-topics.ts";

/** Where the copy of a partition begins. */
export interface CopyStart extends Omit<WriterStart, "topic" | "checkTopic"> {
  readonly sourceTopic: SourceTopic;
  readonly range: SourceRange;
}

/** Stores one partition's chunks at their original offsets, and deletes what the source deletes. */
export class PartitionCopy extends PartitionWriter implements PartitionRead {
  readonly sourceTopic: SourceTopic;
  /** The offset at which this process began to copy. */
  readonly firstOffset: number;
  offset: number;
  lastEpoch = -1;
  startOffset: number;
  stableOffset: number;
  endOffset: number;
  readonly #session: ImportSession;

  constructor(session: ImportSession, start: CopyStart) {
    const { sourceTopic, range, targetEndOffset } = start;
    super(session, {
      ...start,
      topic: sourceTopic.name,
      checkTopic: (found) => checkImporting(session, sourceTopic, found),
    });
    this.#session = session;
    this.sourceTopic = sourceTopic;
    this.firstOffset = Math.max(targetEndOffset, range.startOffset);
    this.offset = targetEndOffset;
    this.startOffset = range.startOffset;
    this.stableOffset = this.endOffset = range.stableOffset;
  }

  async take(chunk: SourceChunk): Promise<void> {
    const { options } = this.#session;
    const { fromOffset } = chunk;
    const missedOffset = this.storedOffset === 0 ? this.firstOffset : this.storedOffset;
    if (fromOffset > missedOffset) {
      const what = `offsets ${missedOffset} to ${fromOffset - 1} of ${labelOf(this)}`;
      options.note(`the source has deleted ${what} before they were copied`);
    }
    await this.store(chunk);
    await this.trim(chunk.startOffset);
  }
}
