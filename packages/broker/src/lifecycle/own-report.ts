import {
  type BrokerId,
  CONTROLLER_GROUP,
  type ReplicaEpoch,
  replicaIdentity,
} from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import type { BrokerReport } from "../repair/broker-report.ts";
import { isFed } from "../replicas/follower-progress.ts";
import { isJoining } from "../replicas/replica-plan.ts";
import type { ReplicaRegistry } from "../replicas/replica-registry.ts";
import type { JoinedParts } from "./broker-parts.ts";

type Trouble = BrokerReport["troubles"][number];

/**
 * The report of this broker for the controller, without the `steps` that `MemberChanges` adds.
 * Called by `openRepairs`.
 */
export function ownReport(
  parts: JoinedParts,
  replicas: ReplicaRegistry,
  withSizes: boolean,
): Omit<BrokerReport, "steps"> {
  const { logs } = parts.storage;
  const running = [...replicas.running()];
  const groups = [parts.controller.group ?? [], running.map(({ group }) => group)].flat();
  const sizeBytesOf = ({ group }: RaftGroup): number => logs.group(group)?.sizeBytes ?? 0;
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
      ...groups.flatMap((led) => followerTroubles(parts, led)),
    ],
    copies: [...copying, ...catchingUp],
    sizes: withSizes
      ? groups.map((each) => ({ group: each.group, sizeBytes: sizeBytesOf(each) }))
      : [],
  };
}

/**
 * Bytes that new replicas may take. Producers are refused at the disk's reserve, so copies leave
 * twice the reserve free.
 */
export function roomBytes({ storage, config }: JoinedParts): number {
  const bytes = Math.floor(storage.freeSpace.bytes - 2 * config.storage.diskReserveBytes);
  return bytes > 0 ? Math.min(bytes, Number.MAX_SAFE_INTEGER) : 0;
}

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

function followerTroubles({ controller, peers }: JoinedParts, led: RaftGroup): readonly Trouble[] {
  if (led.role !== "leader") return [];
  // The controller sees by itself that a whole broker is gone.
  const isIn = (id: BrokerId): boolean =>
    controller.node.view.image.brokers.get(id)?.isFenced === false;
  const { commit, progress } = led.status();
  return progress.flatMap((follower) => {
    const replica = replicaIdentity(follower.id);
    if (follower.id === led.self || !isIn(replica.brokerId)) return [];
    const keepsUp = isFed(follower, commit) && peers.isUp(replica.brokerId);
    return keepsUp ? [] : { group: led.group, replica, kind: "behind" };
  });
}
