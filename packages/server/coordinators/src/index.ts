export { type BrokerCoordinators, brokerCoordinators } from "./broker-coordinators.ts";
export { COORDINATORS } from "./coordinator-kinds.ts";
export type { GroupCoordinators } from "./groups/group-coordinators.ts";
export { groupStates, serveGroupStates } from "./groups/group-states.ts";
export {
  backupOfProgress,
  groupsBackupShape,
  progressInBackup,
  snapshotOfBackup,
} from "./groups/groups-backup.ts";
export { snapshotPrefix, type StoredCoordinator } from "./host/stored-coordinator.ts";
export type { TransactionCoordinators } from "./transactions/transaction-coordinators.ts";
export { TRANSACTIONS_TOPIC } from "./transactions/transactions-kind.ts";
