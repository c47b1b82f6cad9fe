/**
 * Owner of a data directory. It is written at the first start and again when the cluster has
 * formed.
 */
export interface BrokerIdentity {
  readonly brokerId: number;
  /** UUID created with the directory, so a wiped directory has another identity. */
  readonly directoryId: string;
  /** Undefined until this broker has joined a cluster. */
  readonly clusterId: string | undefined;
}

/** The identity, and its one permitted change. */
export interface IdentityStore {
  readonly identity: BrokerIdentity;
  /**
   * Records the cluster, durably before it resolves. Repeating the same id does nothing. Rejects
   * with CLUSTER_ID_MISMATCH when the directory belongs to another cluster.
   */
  adoptCluster(clusterId: string): Promise<void>;
}
