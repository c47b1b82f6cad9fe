export { BROKERS_MAX } from "../core/commands/register-broker.ts";
export { PARTITIONS_MAX } from "../core/commands/create-topic.ts";
export { ModelCluster, modelOf } from "./model-cluster.ts";
