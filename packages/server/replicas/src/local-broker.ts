import type { BrokerId, ReplicaIdentity, Time } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import type { ClusterView } from "@stratalog/metadata";
import type { Calls, GossipChannel, RaftGroup } from "@stratalog/raft-host";
import type { Leaders } from "@stratalog/services";

/** The controller on this broker. Its group is led, reported on and repaired like any other. */
interface LocalController {
  /** The Raft group of the replica that runs here now. */
  readonly group: RaftGroup | undefined;
  /** The replica that the metadata places here and that cannot run. */
  readonly damagedReplica: ReplicaIdentity | undefined;
  /** The brokers that may vote now. */
  readonly voters: readonly BrokerId[];
}

/** The broker that the replicas run on, as far as health, leaderships and repair need it. */
export interface LocalBroker {
  readonly brokerId: BrokerId;
  readonly view: ClusterView;
  readonly controller: LocalController;
  readonly logs: LogStore;
  readonly leaders: Pick<Leaders, "leaderOf" | "currentLeaderOf">;
  readonly calls: Calls;
  readonly gossip: GossipChannel;
  /** Whether another broker is connected. */
  readonly isUp: (broker: BrokerId) => boolean;
  readonly steadyTime: Time;
}
