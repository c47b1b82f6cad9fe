import type { BrokerId, GroupNumber } from "@stratalog/base";
import type { Cleaner } from "@stratalog/partition";
import type { RaftGroup } from "@stratalog/raft-host";
import type { Health, OwnStore, OwnTroubles } from "@stratalog/services";
import { laggingFollowers } from "../hosting/follower-progress.ts";
import type { RunningReplica } from "../hosting/hosting.ts";
import { isSettledReplica, nameOf } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { ReplicaReports, type ReportedReplica } from "./replica-reports.ts";

/** The condition of the cluster's replicas, from those on this broker and the others' reports. */
export class ReplicaHealth implements Health {
  readonly ownStore: () => OwnStore | undefined;
  readonly #warnings: () => readonly string[];
  readonly #dangers: () => readonly string[];
  readonly #local: LocalBroker;
  readonly #replicas: ReplicaRegistry;
  readonly #cleaner: Cleaner;
  readonly #reports: ReplicaReports;
  #hasCaughtUp = false;

  constructor(
    local: LocalBroker,
    replicas: ReplicaRegistry,
    cleaner: Cleaner,
    storage: {
      readonly ownStore: Health["ownStore"];
      /** Signs of lost or endangered data, which fail the check of health. */
      readonly dangers: () => readonly string[];
      /** Risks, which leave the cluster healthy. */
      readonly warnings: () => readonly string[];
    },
  ) {
    const { leaders, gossip, steadyTime } = local;
    this.#local = local;
    this.#replicas = replicas;
    this.#cleaner = cleaner;
    this.ownStore = storage.ownStore;
    this.#warnings = storage.warnings;
    this.#dangers = storage.dangers;
    this.#reports = new ReplicaReports({
      channel: gossip,
      timers: steadyTime.timers,
      troubled: () => this.#troubled(),
      leaderOf: (group) => leaders.leaderOf(group)?.leader,
    });
  }

  /** Starts to exchange reports with the other brokers. */
  start(): void {
    this.#reports.start();
  }

  stop(): void {
    this.#reports.stop();
  }

  laggingBrokers(group: GroupNumber): readonly BrokerId[] {
    const own = this.#replicas.runningReplica(group)?.group;
    if (own?.role === "leader") return this.#laggingFollowers(own);
    const reported = this.#reports.laggingBrokers(group);
    // A broker that has just started, or is cut off from the leader, has no report about itself.
    const isAdrift = own !== undefined && (!own.hasCaughtUp || own.leader === undefined);
    return isAdrift ? [...reported, this.#local.brokerId] : reported;
  }

  damagedBrokers(group: GroupNumber): readonly BrokerId[] {
    const others = this.#reports.damagedBrokers(group);
    return this.#replicas.damaged.has(group) ? [...others, this.#local.brokerId] : others;
  }

  isConnected(broker: BrokerId): boolean {
    return broker === this.#local.brokerId || this.#local.isUp(broker);
  }

  mayHaveController(): boolean {
    const { voters, group } = this.#local.controller;
    if (group !== undefined && group.leader === undefined) return false;
    return 2 * voters.filter((voter) => this.isConnected(voter)).length > voters.length;
  }

  ownTroubles(): OwnTroubles {
    const { controller, logs } = this.#local;
    const internal = [...this.#replicas.running()]
      .filter(({ wanted }) => wanted.topic.kind !== "clients")
      .map(({ wanted, group }) => ({ name: nameOf(wanted), group }));
    if (controller.group !== undefined) {
      internal.unshift({ name: "controller", group: controller.group });
    }
    const dangers = this.#dangers();
    return {
      isDiskFull: logs.stats().isDiskFull,
      failingCompactionCount: this.#cleaner.failingCount,
      underReplicatedInternal: internal
        .filter(({ group }) => this.#laggingFollowers(group).length > 0)
        .map(({ name }) => name),
      warnings: [...new Set([...dangers, ...this.#warnings()])],
      dangers,
    };
  }

  /**
   * Why the replicas of this broker cannot answer clients yet. Those that are joining serve none,
   * and must not take a running broker out of service.
   */
  unreadyReasons(): readonly string[] {
    if (!this.#replicas.isComplete) return ["replicas are being opened"];
    const count = this.#settledReplicas().filter(({ group }) => group.isReplaying).length;
    return count === 0 ? [] : [`replicas that are replaying their logs: ${count}`];
  }

  /**
   * Why this broker, once it is ready, cannot stand in for another one yet; empty when every
   * replica has caught up. It stays empty then: a lag under load must not take a running broker out
   * of service. Replicas that are joining do not vote, so nothing depends on them. No client
   * depends on a deleted topic either, which may have no leader until its purge.
   */
  catchUpReasons(): readonly string[] {
    if (this.#hasCaughtUp) return [];
    const used = this.#settledReplicas().filter(
      ({ wanted }) => wanted.topic.deletion === undefined,
    );
    const count = [this.#local.controller.group, ...used.map(({ group }) => group)].filter(
      (group) => group?.hasCaughtUp === false,
    ).length;
    this.#hasCaughtUp = count === 0;
    return count === 0 ? [] : [`replicas that have not caught up with a leader yet: ${count}`];
  }

  #settledReplicas(): readonly RunningReplica[] {
    return [...this.#replicas.running()].filter(({ wanted }) => isSettledReplica(wanted));
  }

  /** Empty unless the group is led here. */
  #laggingFollowers(group: RaftGroup): readonly BrokerId[] {
    if (group.role !== "leader") return [];
    return laggingFollowers(group, (broker) => this.isConnected(broker));
  }

  #troubled(): readonly ReportedReplica[] {
    const { brokerId: self } = this.#local;
    const troubled = Array.from(this.#replicas.damaged.keys(), (group) => ({
      group,
      brokerId: self,
    }));
    for (const { group } of this.#replicas.running()) {
      for (const brokerId of this.#laggingFollowers(group)) {
        // A leader's predecessor on the same broker votes until it is removed.
        if (brokerId !== self) troubled.push({ group: group.group, brokerId });
      }
    }
    return troubled;
  }
}
