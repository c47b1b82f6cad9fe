import type { CodedError } from "@stratalog/base";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { ProduceBatch } from "../../core/produce-batch.ts";

/** Receives the outcomes of a `Sender`'s batches. */
export interface SenderListener {
  onStored(queue: PartitionQueue, batch: ProduceBatch, baseOffset: number): void;
  onGivenUp(queue: PartitionQueue, batch: ProduceBatch, error: CodedError): void;
  /** A batch was too large, and its records are in smaller ones now. */
  onSplit(batch: ProduceBatch, parts: readonly ProduceBatch[]): void;
  /** A turn of the event loop with new records has ended. */
  onTurn(): void;
}
