export type { TestClusterOptions } from "./cluster-options.ts";
export { startTestCluster, TestCluster } from "./test-cluster.ts";
