import { TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import type { TransactionContext } from "./transaction-command.ts";

/** The highest epoch that is handed out. Batches have room for one more, which an abort may need. */
export const EPOCH_MAX = 32_766;

/** Two ids a millisecond for each of at most 256 coordinators. */
const IDS_PER_MS = 512;
/** The year 2109. A clock beyond it leaves as many safe integers again. */
const CLOCK_MS_MAX = 2 ** 42;

/** The partition of the transactions' topic that made a producer id. */
export function coordinatorOfProducer(producerId: number, partitionCount: number): number {
  return producerId % partitionCount;
}

/**
 * The next producer id of a coordinator. Ids keep up with the wall clock, so that a coordinator
 * which has lost its state hands out none that a partition still knows.
 */
export function nextProducerId(lastId: number, context: TransactionContext): number {
  const { nowMs, partition, partitionCount } = context;
  const byClock = TRANSACTIONAL_PRODUCER_ID_MIN + Math.min(nowMs, CLOCK_MS_MAX) * IDS_PER_MS;
  const least = Math.max(lastId + 1, byClock);
  return least + ((partition - (least % partitionCount) + partitionCount) % partitionCount);
}
