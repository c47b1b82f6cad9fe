import { CodedError } from "@stratalog/base";
import type { TransactionCoordinator } from "../ports/transaction-coordinator.ts";

function absent(): never {
  throw new CodedError("COORDINATOR_NOT_AVAILABLE", "this broker coordinates no transactions");
}

/** For services whose test is not about transactions. */
export const noTransactionCoordinator: TransactionCoordinator = {
  findCoordinator: absent,
  leadingSinceMs: absent,
  init: absent,
  add: absent,
  end: absent,
  abort: absent,
  forget: absent,
  describe: absent,
  list: () => Promise.resolve([]),
};
