/**
 * A machine whose failure would stop partitions or the controller, because it holds at least half
 * of their three or more replicas. Only clusters on several machines report this.
 */
export interface MachineRisk {
  /** The name of the machine. */
  readonly machine: string;
  /**
   * How many Raft groups are affected: the controller, and the partitions that the user may see.
   */
  readonly groupCount: number;
  /** Up to five of the affected groups, such as "controller" or "orders/3". */
  readonly names: readonly string[];
}

/**
 * A rack or zone whose failure would stop partitions or the controller, because it holds at least
 * half of their three or more replicas. Only clusters in several racks report this.
 */
export interface RackRisk {
  /** The name of the rack. */
  readonly rack: string;
  /**
   * How many Raft groups are affected: the controller, and the partitions that the user may see.
   */
  readonly groupCount: number;
  /** Up to five of the affected groups, such as "controller" or "orders/3". */
  readonly names: readonly string[];
}
