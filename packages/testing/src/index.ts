export type { TestClusterOptions } from "./cluster-options.ts";
export { type HttpTestCluster, startTestCluster, TestCluster } from "./test-cluster.ts";
