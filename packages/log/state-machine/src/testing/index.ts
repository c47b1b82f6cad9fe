export { FakeRaftCluster, FakeRaftGroup } from "./fake-raft-cluster.ts";
export { stateMachineContract } from "./state-machine-contract.ts";
