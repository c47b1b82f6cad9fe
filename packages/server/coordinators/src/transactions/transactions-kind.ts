import type { GroupId } from "@stratalog/base";
import { coordinatorPartition } from "@stratalog/groups";
import { entryPayloadOf } from "@stratalog/state-machine";
import { recoveryRecords } from "@stratalog/transactions";
import type { CoordinatorKind, CoordinatorRecovery } from "../host/coordinator-kind.ts";
import { forgetSnapshot, readStored } from "../host/stored-coordinator.ts";
import {
  openTransactionsPartition,
  TRANSACTIONS_FORMS,
  type TransactionsPartition,
  type TransactionsSettings,
} from "./transactions-partition.ts";

/** Name of the internal topic whose partitions coordinate transactions. */
export const TRANSACTIONS_TOPIC = "__transactions";

const recover: CoordinatorRecovery = {
  highestOffsets: () => Promise.resolve([]),
  async rewind(stored) {
    const { state, index, term } = await readStored(TRANSACTIONS_FORMS, stored);
    const payloads = recoveryRecords(state).map((one) => entryPayloadOf(TRANSACTIONS_FORMS, [one]));
    return { after: { index, term }, payloads };
  },
};

/** Transactions, as a row of the table of coordinators. */
export const TRANSACTIONS_KIND: CoordinatorKind<TransactionsSettings, TransactionsPartition> = {
  topic: TRANSACTIONS_TOPIC,
  noun: { one: "transactional id", many: "transactions" },
  partitionCount: ({ transactions }) => transactions.partitionCount,
  // The hash is that of groups, and takes any text.
  partitionOf: (transactionalId, count) => coordinatorPartition(transactionalId as GroupId, count),
  open: openTransactionsPartition,
  forget: forgetSnapshot,
  recover,
};
