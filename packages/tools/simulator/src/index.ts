export { SimKernel } from "./kernel/sim-kernel.ts";
export { SimNode } from "./kernel/sim-node.ts";
export { Dice } from "./kernel/dice.ts";
export { SimNetwork } from "./network/sim-network.ts";
export { SimPeerLink } from "./network/sim-peer-link.ts";
export { type RaftSimulationReport, runRaftSimulation } from "./raft/raft-simulation.ts";
export {
  type PartitionSimulationReport,
  runPartitionSimulation,
} from "./partition/partition-simulation.ts";
export {
  type ArchiveSimulationReport,
  runArchiveSimulation,
} from "./archive/archive-simulation.ts";
export { type CoreSimulationReport, runCoreSimulation } from "./raft-core/core-simulation.ts";
export { SimulationFailure } from "./raft/simulation-failure.ts";
export { must, Violation } from "./raft/violation.ts";
export type { Anomaly, AnomalyKind } from "./history/anomaly.ts";
export { checkHistory, type HistoryReport } from "./history/check-history.ts";
export type { HistoryEvent } from "./history/history-event.ts";
export { parseHistory } from "./history/parse-history.ts";
