import { replicaNumber } from "@stratalog/base";
import { foundersOf } from "@stratalog/metadata";
import { leaderOfRole, observeRole, type RaftHost } from "@stratalog/raft-host";
import type { LogHost, ReplicaOpener, RunningReplica } from "./hosting.ts";
import type { LeaderTable } from "./leader-table.ts";
import type { LedGroup } from "./led-groups.ts";
import { descriptorOf, type WantedReplica } from "./replica-plan.ts";

/** What a replica runs on. */
export interface ReplicaDependencies {
  readonly logs: LogHost;
  readonly host: Pick<RaftHost, "addGroup" | "removeGroup" | "failGroup" | "refuseGroup">;
  readonly openers: {
    readonly clients: ReplicaOpener;
    readonly coordinator: ReplicaOpener;
  };
  readonly leaders: LeaderTable;
  /** Called when a replica here gained or lost the leadership of its group. */
  onLedGroupsChange(gained: LedGroup | undefined): void;
}

/** Opens or creates a replica's log, and adds its Raft group. */
export async function startReplica(
  deps: ReplicaDependencies,
  wanted: WantedReplica,
): Promise<RunningReplica> {
  const { logs, host, openers, leaders } = deps;
  const { topic, partition, self } = wanted;
  const log = await logs.createGroup(descriptorOf(wanted));
  const replica = await openers[topic.kind]({ topic, partition, log });
  const isPreferred = partition.replicas[0]?.brokerId === self.brokerId;
  const group = host.addGroup({
    group: partition.group,
    // Raft starts from the founders (the first voters) and learns later members from the log. With
    // today's voters here, new replicas with empty logs could elect each other.
    replicas: foundersOf(partition).map(replicaNumber),
    self: replicaNumber(self),
    appliedIndex: replica.appliedIndex,
    listener: observeRole(replica.listener, (role) => {
      const leader = leaderOfRole(role);
      if (leader !== undefined) leaders.learn(partition.group, leader);
      const leads = role.role === "leader";
      deps.onLedGroupsChange(leads ? { group: partition.group, term: role.term } : undefined);
    }),
    priority: isPreferred ? "preferred" : "normal",
    // Only for a new group: later the preferred replica may be behind the others.
    campaignAtOnce: isPreferred && log.lastIndex === 0 && partition.revision === undefined,
    // Followers serve no clients, so they can learn of commits with the next records.
    announceCommits: false,
  });
  replica.attach(group);
  return { wanted, replica, group };
}
