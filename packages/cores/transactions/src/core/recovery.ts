import { EPOCH_MAX } from "./producer-id.ts";
import { type TransactionRecord, toStored } from "./records.ts";
import type { TransactionalProducer, TransactionsState } from "./transactions-state.ts";

/**
 * The records to append to a coordinator's log that has lost its majority, and so may lack
 * participants, decisions and epochs. Its commits are carried out, since readers may have seen
 * parts of them. All other ids are forgotten, and participants abort what a coordinator does not
 * know. Either way, no producer id is used again. A state that has these records needs no more.
 */
export function recoveryRecords(state: TransactionsState): readonly TransactionRecord[] {
  const producers = [...state.producers.values()];
  const committing = producers.filter(({ phase }) => phase === "committing");
  const records = committing.filter(({ epoch }) => epoch <= EPOCH_MAX).map(useUpEpochs);
  return committing.length < producers.length ? [{ type: "recovered" }, ...records] : records;
}

/**
 * Makes the next `init` hand out a new producer id. Partitions may know later epochs of the present
 * one from the lost entries, and would refuse the writes of an instance that got one of them again.
 */
function useUpEpochs(producer: TransactionalProducer): TransactionRecord {
  const previous = { producerId: producer.producerId, epoch: producer.epoch };
  const usedUp = { ...producer, epoch: EPOCH_MAX + 1, previous };
  return { type: "initialized", producer: toStored(usedUp) };
}
