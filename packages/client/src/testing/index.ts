export { BatchWaiters } from "../produce/core/batch-waiters.ts";
export type { ProduceBatch } from "../produce/core/produce-batch.ts";
// Releases have exported the sequencer as `ProduceLane`.
export { BatchSequencer, BatchSequencer as ProduceLane } from "../produce/core/batch-sequencer.ts";
export { FakeBroker } from "./fake-broker.ts";
export { FakeCluster } from "./fake-cluster.ts";
export type { AppendFate, PendingAppend } from "./fake-broker.ts";
export { FakePartition, storedSequences } from "./fake-partition.ts";
export { FakeGroup } from "./fake-group.ts";
export { KillableClient } from "./killable-client.ts";
export { FakeOrders } from "./fake-orders.ts";
export { take } from "./take.ts";
export { delay, until } from "./waiting.ts";
export { clientOn } from "./client-on.ts";
