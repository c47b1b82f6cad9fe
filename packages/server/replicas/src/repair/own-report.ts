import {
  type BrokerId,
  CONTROLLER_GROUP,
  type ReplicaEpoch,
  replicaIdentity,
} from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import { isInSync } from "../hosting/follower-progress.ts";
import { isJoining } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import type { BrokerReport } from "./broker-report.ts";

type UnhealthyReplica = BrokerReport["troubles"][number];

/**
 * This broker's report on its disk and replicas, from which the controller plans repairs.
 */
export function ownReport(
  local: LocalBroker,
  replicas: ReplicaRegistry,
  withSizes: boolean,
): Omit<BrokerReport, "steps" | "roomBytes"> {
  const { logs, controller } = local;
  const running = [...replicas.running()];
  const groups = running.map(({ group }) => group);
  if (controller.group !== undefined) groups.unshift(controller.group);
  const ledAndBusy = groups.filter(
    (each) => each.role === "leader" && !each.hibernation.isIdleAndInSync,
  );
  // Copies keep segments compressed, so the stored size is also what a move needs and frees.
  const sizeBytesOf = ({ group }: RaftGroup): number => logs.group(group)?.storedBytes ?? 0;
  // A new replica first copies segment files. Then it opens and catches up through Raft.
  const copying = Array.from(replicas.copies, ([group, { progress, failure }]) => ({
    group,
    copiedBytes: progress.copiedBytes,
    isOpen: false,
    ...(failure !== undefined && { failure }),
  }));
  const catchingUp = running
    .filter(({ wanted }) => isJoining(wanted))
    .map(({ group }) => ({ group: group.group, copiedBytes: sizeBytesOf(group), isOpen: true }));
  return {
    isFull: logs.stats().isDiskFull,
    logCount: groups.length + replicas.damagedCount,
    troubles: [
      ...replicasThatCannotRun(local, replicas),
      ...ledAndBusy.flatMap((group) => followersBehind(local, group)),
    ],
    copies: [...copying, ...catchingUp],
    sizes: withSizes
      ? groups.map((each) => ({ group: each.group, sizeBytes: sizeBytesOf(each) }))
      : [],
  };
}

/** Replicas on this broker that cannot run. One that fails to open is reported as "behind". */
function replicasThatCannotRun(
  { brokerId, controller, logs }: LocalBroker,
  replicas: ReplicaRegistry,
): readonly UnhealthyReplica[] {
  const stored = replicas.damagedCount === 0 ? [] : logs.groups();
  const damaged = stored
    .filter(({ group }) => replicas.damaged.has(group))
    .map(({ group, descriptor }) => ({
      group,
      replica: { brokerId, replicaEpoch: descriptor.replicaEpoch as ReplicaEpoch },
    }));
  const { damagedReplica } = controller;
  if (damagedReplica !== undefined)
    damaged.push({ group: CONTROLLER_GROUP, replica: damagedReplica });
  return [
    ...damaged.map((each) => ({ ...each, kind: "damaged" as const })),
    ...replicas.unopened.map(({ partition: { group }, self: replica }) => ({
      group,
      replica,
      kind: "behind" as const,
    })),
  ];
}

/** The followers that do not keep up with a group that this broker leads. */
function followersBehind(
  { view, isUp }: LocalBroker,
  raft: RaftGroup,
): readonly UnhealthyReplica[] {
  // Followers on fenced brokers are left out: the controller knows that those brokers are gone.
  const isUnfenced = (id: BrokerId): boolean => view.image.brokers.get(id)?.isFenced === false;
  const status = raft.status();
  return status.progress.flatMap((follower) => {
    const replica = replicaIdentity(follower.id);
    if (follower.id === raft.self || !isUnfenced(replica.brokerId)) return [];
    // A learner is expected to lag. It is in trouble only when it gets no records.
    const isLearning =
      follower.isLearner && follower.state === "replicate" && isUp(replica.brokerId);
    const keepsUp = isLearning || isInSync(status, follower, isUp);
    if (keepsUp) return [];
    const lagEntries = Math.max(0, status.commit - follower.match);
    return { group: raft.group, replica, kind: "behind", lagEntries };
  });
}
