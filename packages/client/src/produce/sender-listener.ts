import type { CodedError } from "@stratalog/base";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { Cut, PartitionQueue } from "./core/partition-queue.ts";
import type { ProduceBatch } from "./core/produce-batch.ts";

/** Receives the outcomes of a `Sender`'s batches. */
export interface SenderListener {
  onStored(queue: PartitionQueue, batch: ProduceBatch, baseOffset: number): void;
  onGivenUp(queue: PartitionQueue, batch: ProduceBatch, error: CodedError): void;
  /** A refused batch is replaced by smaller ones. */
  onSplit(batch: ProduceBatch, parts: readonly ProduceBatch[]): void;
  /** Some records of a batch are stored already or have failed, and `onSplit` has had the others. */
  onCut(queue: PartitionQueue, batch: ProduceBatch, cut: Cut): void;
  /** A topic's batches are about to be sent. False holds them back, because they are misplaced. */
  checkPlaces(known: KnownTopic): boolean;
  /** A turn of the event loop with new records has ended. */
  onTurn(): void;
}
