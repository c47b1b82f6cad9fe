import { CodedError, present } from "@stratalog/base";
import { baseOffsetOf, endOffsetOf } from "@stratalog/record-batch";
import { importError } from "../core/import-error.ts";
import type { RecordComparison } from "../core/record-comparison.ts";
import { labelOf, type SourceTopic } from "../core/source-info.ts";
import type { ImportSession } from "./import-session.ts";
import type { PartitionRead, SourceChunk } from "./partition-read.ts";

/** Where the verification of a partition begins. */
export interface VerificationStart {
  readonly sourceTopic: SourceTopic;
  readonly partition: number;
  readonly startOffset: number;
  readonly comparison: RecordComparison;
  /** Called for each verified chunk. */
  readonly onVerified: (sizeBytes: number) => void;
}

const READ_BYTES = { min: 256 * 1024, max: 8 * 1024 * 1024 };
const READ_TIMEOUT_MS = 30_000;

/** Reads a partition back from the target, and compares it with a second read of the source. */
export class PartitionVerifier implements PartitionRead {
  readonly topic: string;
  readonly partition: number;
  readonly sourceTopic: SourceTopic;
  readonly firstOffset: number;
  readonly comparison: RecordComparison;
  offset: number;
  lastEpoch = -1;
  startOffset: number;
  stableOffset = 0;
  endOffset = 0;
  readonly #session: ImportSession;
  readonly #onVerified: VerificationStart["onVerified"];
  #leaderId: number | undefined;

  constructor(session: ImportSession, start: VerificationStart) {
    this.#session = session;
    this.#onVerified = start.onVerified;
    this.topic = start.sourceTopic.name;
    this.partition = start.partition;
    this.sourceTopic = start.sourceTopic;
    this.comparison = start.comparison;
    this.firstOffset = this.offset = this.startOffset = start.startOffset;
  }

  async take({ fromOffset, nextOffset, batches }: SourceChunk): Promise<void> {
    const { comparison } = this;
    const toOffset = Math.min(nextOffset, this.endOffset);
    const sizeBytes = batches.reduce((sum, { length }) => sum + length, 0);
    const maxBytes = Math.min(READ_BYTES.max, Math.max(READ_BYTES.min, sizeBytes));
    comparison.begin(fromOffset, toOffset, batches);
    for (let offset = fromOffset; offset < toOffset;) {
      const stored = await this.#read(offset, maxBytes);
      if (stored === undefined) {
        offset = await this.#skipDeleted(offset);
        comparison.begin(offset, toOffset, batches);
        continue;
      }
      for (const batch of stored.batches) {
        if (endOffsetOf(batch, 0) > offset && baseOffsetOf(batch, 0) < toOffset) {
          comparison.take(batch);
        }
      }
      offset = stored.nextOffset;
    }
    comparison.end();
    this.#onVerified(sizeBytes);
  }

  /**
   * Reads batches from the target. Resolves to undefined if the offset is outside the partition.
   */
  #read(offset: number, maxBytes: number) {
    const { admin, retrier, call, options } = this.#session;
    const { topic, partition } = this;
    return retrier.retry(async () => {
      this.#leaderId ??= (await admin.describeTopic(topic, call)).partitions[partition]?.leader;
      const brokerId = this.#leaderId;
      try {
        const leader = await options.client.connection({ ...call, brokerId });
        const request = { topic, partition, offset, maxBytes, wholeBatches: true };
        const limits = { ...call, timeoutMs: READ_TIMEOUT_MS };
        const stored = await leader.call("FetchService", "fetch", request, limits);
        if (stored.nextOffset > offset) return stored;
        const message = `${labelOf(this)} has nothing at offset ${offset} here`;
        throw importError("OFFSET_NOT_AVAILABLE", message);
      } catch (error) {
        if (CodedError.from(error).code === "OFFSET_OUT_OF_RANGE") return undefined;
        this.#leaderId = undefined;
        throw error;
      }
    });
  }

  /**
   * Skips records that are missing in the target because another, following importer has deleted
   * them along with the source. Returns the source's start, or throws if the source still has them.
   */
  async #skipDeleted(offset: number): Promise<number> {
    const label = labelOf(this);
    const ranges = await this.#session.rangesOf([this.sourceTopic]);
    const { startOffset } = present(ranges.get(label), label);
    if (startOffset > offset) return startOffset;
    const problem = `offset ${offset} of ${label} was deleted here, and the source still has it`;
    throw importError("CORRUPT_BATCH", `${problem}: delete the topic here, and import it again`);
  }
}
