export { FakeReplication } from "./fake-replication.ts";
export { MemoryLog } from "./memory-log.ts";
export { batchEntry, logStartEntry, PART_CONTRACT, type PartSubject } from "./part-contract.ts";
export {
  type HarnessOptions,
  openLeader,
  openReplica,
  type ReplicaHarness,
  type TestBatch,
  testBatch,
} from "./replica-harness.ts";
export { PARTITION_CONFIG_DEFAULTS, PARTITION_LIMITS } from "../partition-config.ts";
export { decodePartitionCommand } from "../core/partition-command.ts";
export { decodePartitionSnapshot } from "../core/partition-snapshot.ts";
export { encodeTransactionEnd } from "../core/transaction-end.ts";
