import { CodedError, present } from "@stratalog/base";
import type { TopicDescription } from "@stratalog/client";
import { baseOffsetOf, batchTasks, endOffsetOf, recordCountOf } from "@stratalog/record-batch";
import { importError } from "../core/import-error.ts";
import { labelOf } from "../core/source-info.ts";
import type { ImportTarget } from "./import-target.ts";
import type { SourceChunk } from "./partition-read.ts";

type Chunk = Pick<SourceChunk, "batches" | "nextOffset">;

/** A partition of the target, as it is when the writing begins. */
export interface WriterStart {
  readonly topic: string;
  readonly partition: number;
  readonly targetStartOffset: number;
  readonly targetEndOffset: number;
  /** Throws unless the topic is still being filled from the same source. */
  readonly checkTopic: (found: TopicDescription) => void;
  /** Called for each stored part. */
  readonly onStored?: (recordCount: number, sizeBytes: number) => void;
}

const CALL_BYTES_MAX = 8 * 1024 * 1024;
/** The largest batch that a topic can hold. */
const BATCH_BYTES_MAX = 16 * 1024 * 1024;

/** Stores batches at their original offsets in one partition, and skips those that it has. */
export class PartitionWriter {
  readonly topic: string;
  readonly partition: number;
  /** The target partition ends at or above this offset. */
  storedOffset: number;
  readonly #target: ImportTarget;
  readonly #checkTopic: WriterStart["checkTopic"];
  readonly #onStored: WriterStart["onStored"];
  #targetStartOffset: number;

  constructor(target: ImportTarget, start: WriterStart) {
    this.topic = start.topic;
    this.partition = start.partition;
    this.storedOffset = start.targetEndOffset;
    this.#target = target;
    this.#checkTopic = start.checkTopic;
    this.#onStored = start.onStored;
    this.#targetStartOffset = start.targetStartOffset;
  }

  /** Takes the partition to the chunk's end. Offsets without a batch become gaps. */
  async store(chunk: Chunk): Promise<void> {
    const { nextOffset } = chunk;
    const lowestOffset = this.storedOffset;
    // Each part has its own time limit, so that a copy which advances does not give up.
    while (this.storedOffset < nextOffset) {
      let attemptCount = 0;
      await this.#target.retrier.retry(async () => {
        if (attemptCount++ > 0) await this.#findEnd(lowestOffset);
        if (this.storedOffset < nextOffset) await this.#storeSome(chunk);
      });
    }
  }

  /** Deletes the target's records below the source's start offset. */
  async trim(sourceStartOffset: number): Promise<void> {
    const { admin, retrier, call } = this.#target;
    const offset = Math.min(sourceStartOffset, this.storedOffset);
    if (offset <= this.#targetStartOffset) return;
    const deletion = { ...call, before: { offset }, partitions: [this.partition] };
    await retrier.retry(async () => {
      // If the topic has been opened meanwhile, clearing its source must not delete its records.
      this.#checkTopic(await admin.describeTopic(this.topic, call));
      await admin.deleteRecords(this.topic, deletion);
    });
    this.#targetStartOffset = offset;
  }

  /**
   * Looks up the target's committed end. The end that an error reports may still be lost in a
   * failover.
   */
  async #findEnd(lowestOffset: number): Promise<void> {
    const [found] = await this.#target.targetOffsets(this.topic, [this.partition], "latest");
    const endOffset = present(found, "the partition's end");
    if (endOffset < lowestOffset) {
      const problem = `${labelOf(this)} had reached ${lowestOffset} here, and now ends at`;
      throw importError("WRONG_EXPECTED_OFFSET", `${problem} ${endOffset}: run the command again`);
    }
    this.storedOffset = endOffset;
  }

  async #storeSome(chunk: Chunk): Promise<void> {
    const { admin, call } = this.#target;
    const { topic, partition, storedOffset: expectedOffset } = this;
    const { batches, nextOffset } = await this.#partOf(chunk);
    try {
      await admin.importBatches({ topic, partition, expectedOffset, batches, nextOffset }, call);
    } catch (thrown) {
      const { code, message } = CodedError.from(thrown);
      // An earlier attempt, or another importer, has stored some of the same batches.
      if (code === "WRONG_EXPECTED_OFFSET") throw importError("OUTCOME_UNKNOWN", message);
      throw thrown;
    }
    this.storedOffset = nextOffset;
    this.#onStored?.(
      batches.reduce((sum, batch) => sum + recordCountOf(batch, 0), 0),
      batches.reduce((sum, { length }) => sum + length, 0),
    );
  }

  /** Returns as much of a chunk as one call can store, beginning at the target's end. */
  async #partOf(chunk: Chunk): Promise<Chunk> {
    const batches: Uint8Array[] = [];
    let sizeBytes = 0;
    for (const batch of chunk.batches) {
      if (endOffsetOf(batch, 0) <= this.storedOffset) continue;
      const baseOffset = baseOffsetOf(batch, 0);
      if (baseOffset < this.storedOffset) return await this.#restOf(batch);
      sizeBytes += batch.length;
      if (batches.length > 0 && sizeBytes > CALL_BYTES_MAX) {
        return { batches, nextOffset: baseOffset };
      }
      if (batch.length > BATCH_BYTES_MAX) {
        const what = `the batch at offset ${baseOffset} of ${labelOf(this)}`;
        const message = `${what} has ${batch.length} bytes; a topic here accepts at most ${BATCH_BYTES_MAX}`;
        throw importError("MESSAGE_TOO_LARGE", message);
      }
      batches.push(batch);
    }
    return { batches, nextOffset: chunk.nextOffset };
  }

  /**
   * Returns the part of a batch above the target's end. The target ends inside a batch when the
   * source had deleted its beginning and had not delivered the rest yet.
   */
  async #restOf(batch: Uint8Array): Promise<Chunk> {
    const range = { fromOffset: this.storedOffset, plainBytesMax: CALL_BYTES_MAX / 4 };
    return await batchTasks.makeDense(batch, range);
  }
}
