/** The header in which a call names its cluster. Brokers before 0.6.0 ignore it. */
export const CLUSTER_HEADER = "stratalog-cluster";
