import {
  type BrokerId,
  CONTROLLER_GROUP,
  type ReplicaEpoch,
  replicaIdentity,
} from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import type { BrokerReport } from "../repair/broker-report.ts";
import { isInSync } from "../replicas/follower-progress.ts";
import { isJoining } from "../replicas/replica-plan.ts";
import type { ReplicaRegistry } from "../replicas/replica-registry.ts";
import type { JoinedParts } from "./broker-parts.ts";

type Trouble = BrokerReport["troubles"][number];

/**
 * This broker's report on its disk and replicas, from which the controller plans repairs. The
 * caller adds `steps`, the progress of membership changes.
 */
export function ownReport(
  parts: JoinedParts,
  replicas: ReplicaRegistry,
  withSizes: boolean,
): Omit<BrokerReport, "steps"> {
  const { logs } = parts.storage;
  const running = [...replicas.running()];
  const groups = running.map(({ group }) => group);
  if (parts.controller.group !== undefined) groups.unshift(parts.controller.group);
  const active = groups.filter((each) => each.role === "leader" && !each.hibernation.isUnanimous);
  const sizeBytesOf = ({ group }: RaftGroup): number => logs.group(group)?.sizeBytes ?? 0;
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
    roomBytes: roomBytes(parts),
    isFull: logs.stats().isDiskFull,
    logCount: groups.length + replicas.damagedCount,
    troubles: [
      ...ownTroubles(parts, replicas),
      ...active.flatMap((led) => followerTroubles(parts, led)),
    ],
    copies: [...copying, ...catchingUp],
    sizes: withSizes
      ? groups.map((each) => ({ group: each.group, sizeBytes: sizeBytesOf(each) }))
      : [],
  };
}

/**
 * Bytes that new replicas may take. Producers are refused once only the disk's reserve is free. To
 * stay clear of that point, copies leave twice the reserve free.
 */
export function roomBytes({ storage, config }: JoinedParts): number {
  const bytes = Math.floor(storage.freeSpace.bytes - 2 * config.storage.diskReserveBytes);
  return bytes > 0 ? Math.min(bytes, Number.MAX_SAFE_INTEGER) : 0;
}

/** Replicas on this broker that cannot run. One that fails to open is reported as "behind". */
function ownTroubles(
  { brokerId, controller, storage }: JoinedParts,
  replicas: ReplicaRegistry,
): readonly Trouble[] {
  const stored = replicas.damagedCount === 0 ? [] : storage.logs.groups();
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
function followerTroubles({ controller, peers }: JoinedParts, led: RaftGroup): readonly Trouble[] {
  // Followers on fenced brokers are left out: the controller knows that those brokers are gone.
  const isIn = (id: BrokerId): boolean =>
    controller.node.view.image.brokers.get(id)?.isFenced === false;
  const isUp = (id: BrokerId): boolean => peers.isUp(id);
  const status = led.status();
  return status.progress.flatMap((follower) => {
    const replica = replicaIdentity(follower.id);
    if (follower.id === led.self || !isIn(replica.brokerId)) return [];
    // A learner is expected to lag. It is in trouble only when it gets no records.
    const isLearning =
      follower.isLearner && follower.state === "replicate" && isUp(replica.brokerId);
    const keepsUp = isLearning || isInSync(status, follower, isUp);
    return keepsUp ? [] : { group: led.group, replica, kind: "behind" };
  });
}
