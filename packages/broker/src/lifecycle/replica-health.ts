import type { BrokerId, GroupNumber } from "@stratalog/base";
import type { Cleaner } from "@stratalog/partition";
import type { RaftGroup } from "@stratalog/raft-host";
import type { Health, OwnTroubles } from "@stratalog/services";
import { laggingFollowers } from "../replicas/follower-progress.ts";
import { isSettledReplica, nameOf } from "../replicas/replica-plan.ts";
import type { ReplicaRegistry } from "../replicas/replica-registry.ts";
import type { JoinedParts } from "./broker-parts.ts";

/** The condition of the cluster's replicas, from those on this broker. */
export class ReplicaHealth implements Health {
  readonly #parts: JoinedParts;
  readonly #replicas: ReplicaRegistry;
  readonly #cleaner: Cleaner;
  #hasCaughtUp = false;

  constructor(parts: JoinedParts, replicas: ReplicaRegistry, cleaner: Cleaner) {
    this.#parts = parts;
    this.#replicas = replicas;
    this.#cleaner = cleaner;
  }

  laggingBrokers(group: GroupNumber): readonly BrokerId[] {
    const own = this.#replicas.runningReplica(group)?.group;
    if (own?.role === "leader") return this.#laggingFollowers(own);
    const isAdrift = own !== undefined && (!own.hasCaughtUp || own.leader === undefined);
    return isAdrift ? [this.#parts.brokerId] : [];
  }

  damagedBrokers(group: GroupNumber): readonly BrokerId[] {
    return this.#replicas.damaged.has(group) ? [this.#parts.brokerId] : [];
  }

  isConnected(broker: BrokerId): boolean {
    return broker === this.#parts.brokerId || this.#parts.peers.isUp(broker);
  }

  mayHaveController(): boolean {
    const { node, group } = this.#parts.controller;
    if (group !== undefined && group.leader === undefined) return false;
    const { voters } = node;
    return 2 * voters.filter((voter) => this.isConnected(voter)).length > voters.length;
  }

  ownTroubles(): OwnTroubles {
    const { controller, storage } = this.#parts;
    const internal = [...this.#replicas.running()]
      .filter(({ wanted }) => wanted.topic.kind !== "clients")
      .map(({ wanted, group }) => ({ name: nameOf(wanted), group }));
    if (controller.group !== undefined) {
      internal.unshift({ name: "controller", group: controller.group });
    }
    return {
      isDiskFull: storage.logs.stats().isDiskFull,
      failingCompactionCount: this.#cleaner.failingCount,
      underReplicatedInternal: internal
        .filter(({ group }) => this.#laggingFollowers(group).length > 0)
        .map(({ name }) => name),
    };
  }

  /**
   * Why this broker, once it is ready, cannot stand in for another one yet; empty when every
   * replica has caught up. It stays empty then: a lag under load must not take a running broker out
   * of service. Replicas that are joining do not vote, so nothing depends on them.
   */
  catchUpReasons(): readonly string[] {
    if (this.#hasCaughtUp) return [];
    const groups = [...this.#replicas.running()]
      .filter(({ wanted }) => isSettledReplica(wanted))
      .map(({ group }) => group);
    const count = [this.#parts.controller.group, ...groups].filter(
      (group) => group?.hasCaughtUp === false,
    ).length;
    this.#hasCaughtUp = count === 0;
    return count === 0 ? [] : [`replicas that have not caught up with a leader yet: ${count}`];
  }

  /** Empty unless the group is led here. */
  #laggingFollowers(group: RaftGroup): readonly BrokerId[] {
    if (group.role !== "leader") return [];
    return laggingFollowers(group, (broker) => this.isConnected(broker));
  }
}
