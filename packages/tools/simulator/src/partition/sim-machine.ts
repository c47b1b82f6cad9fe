import type { BrokerId } from "@stratalog/base";
import type { SimNode } from "../kernel/sim-node.ts";
import type { LogStoreDisk } from "../raft/log-store-disk.ts";

/** One machine, whose disk outlives its processes. */
export interface SimMachine<Process = unknown> {
  readonly id: BrokerId;
  readonly node: SimNode;
  readonly disk: LogStoreDisk;
  /** Refuses producers, like a broker with slow disks. */
  isBusy: boolean;
  /** Undefined while it starts and while it is down. */
  process: Process | undefined;
  /** The process is stopping and serves no clients any more. */
  isStopping: boolean;
}
