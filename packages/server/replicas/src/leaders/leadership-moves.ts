import {
  type BrokerId,
  type GroupNumber,
  type ReplicaIdentity,
  replicaIdentity,
} from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import type { DrainView } from "@stratalog/services";
import { caughtUpFollowers } from "../hosting/follower-progress.ts";
import type { FullDisks } from "../hosting/full-disks.ts";
import type { HostedReplica } from "../hosting/hosting.ts";
import { nameOf } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import { type TransferOutcome, transferLeaderships } from "../hosting/transfer-leaderships.ts";
import type { LocalBroker } from "../local-broker.ts";
import type { AwayGroup } from "./leader-returns.ts";
import type { BrokerReadiness } from "./stable-brokers.ts";

/** What decides where leaderships go. */
export interface LeadershipDependencies {
  readonly replicas: ReplicaRegistry;
  readonly fullDisks: FullDisks;
  /** The election timeout, which bounds the return of one leadership. */
  readonly electionMs: number;
  /** Whether a broker is drained. */
  isDrained(broker: BrokerId): boolean;
}

/** A group that this broker leads. */
interface Leadership {
  /** Name that operators see. */
  readonly name: string;
  /** Its voters. */
  readonly replicas: readonly ReplicaIdentity[];
  readonly group: RaftGroup;
}

/** The leaderships of this broker, and who can take them. */
export class LeadershipMoves {
  readonly #local: LocalBroker;
  readonly #leaderships: LeadershipDependencies;

  constructor(local: LocalBroker, leaderships: LeadershipDependencies) {
    this.#local = local;
    this.#leaderships = leaderships;
  }

  /** Whether another broker is connected and not fenced (marked as stopping or dead). */
  isLive(broker: BrokerId): boolean {
    const { isUp, view } = this.#local;
    const registration = view.image.brokers.get(broker);
    return isUp(broker) && registration?.isFenced === false;
  }

  /** Whether another broker may get leaderships. */
  mayLead(broker: BrokerId): boolean {
    const { fullDisks } = this.#leaderships;
    return this.isLive(broker) && !fullDisks.isFull(broker) && !this.#leaderships.isDrained(broker);
  }

  /**
   * The state of each other broker: "ready" if it may lead, "lost" if it is disconnected but not
   * fenced, else "resting" (fenced, drained or full).
   */
  otherBrokers(): readonly BrokerReadiness[] {
    const { brokerId: self, view } = this.#local;
    const others = [...view.image.brokers.values()].filter(({ brokerId }) => brokerId !== self);
    return others.map(({ brokerId, incarnation, isFenced }) => {
      if (this.mayLead(brokerId)) return { brokerId, incarnation, state: "ready" };
      const isLost = !isFenced && !this.#local.isUp(brokerId);
      return { brokerId, incarnation, state: isLost ? "lost" : "resting" };
    });
  }

  /** Groups of topics that this broker leads although another one is preferred. */
  awayGroups(): readonly AwayGroup[] {
    const self = this.#local.brokerId;
    const isLive = (broker: BrokerId): boolean => this.isLive(broker);
    const away: AwayGroup[] = [];
    for (const { wanted, group, replica } of this.#leaderships.replicas.running()) {
      // `partition.wanted` is set during a change of replicas, which moves the leadership itself.
      if (group.role !== "leader" || wanted.partition.wanted !== undefined) continue;
      if (isReuploading(replica)) continue;
      const { replicas } = wanted.partition;
      const preferred = replicas[0]?.brokerId;
      if (preferred === undefined || preferred === self) continue;
      const followers = replicas.map(({ brokerId }) => brokerId).filter((id) => id !== self);
      away.push({
        group: group.group,
        term: group.term,
        preferred,
        followers,
        // The progress of followers is costly to read, and is needed of few groups.
        caughtUp: { has: (broker) => caughtUpFollowers(group, isLive).has(broker) },
        isCoordinator: wanted.topic.kind === "coordinator",
      });
    }
    return away;
  }

  /** Asks the preferred leader to take over. Resolves with whether it did. */
  async giveBack({ group, preferred }: AwayGroup): Promise<boolean> {
    const isPreferred = ({ brokerId }: ReplicaIdentity): boolean => brokerId === preferred;
    const { stillLed } = await this.#transfer(
      () => {
        const running = this.#leaderships.replicas.runningReplica(group);
        if (running === undefined || running.wanted.partition.wanted !== undefined) return [];
        return [{ group: running.group, replicas: votersOf(running.group).filter(isPreferred) }];
      },
      this.#leaderships.electionMs,
      (broker) => this.mayLead(broker),
    );
    return stillLed === 0;
  }

  /**
   * Hands these groups over at once where the preferred leader is ready, without the delays of the
   * automatic return. Resolves with those that this broker has given up.
   */
  async giveBackNow(groups: readonly GroupNumber[]): Promise<readonly GroupNumber[]> {
    const wanted = new Set(groups);
    const ready = this.awayGroups().filter(({ group, preferred, caughtUp }) => {
      return wanted.has(group) && this.mayLead(preferred) && caughtUp.has(preferred);
    });
    const isGivenUp = await Promise.all(ready.map((away) => this.giveBack(away)));
    return ready.filter((_, at) => isGivenUp[at]).map(({ group }) => group);
  }

  /** Hands a group to one of the brokers that have its records, even if its disk is full. */
  handTo(number: GroupNumber, brokers: readonly BrokerId[]): Promise<TransferOutcome> {
    const isTarget = (broker: BrokerId): boolean =>
      brokers.includes(broker) && this.isLive(broker) && !this.#leaderships.isDrained(broker);
    const groups = () => {
      const group = this.#leaderships.replicas.runningReplica(number)?.group;
      if (group?.role !== "leader") return [];
      const caughtUp = caughtUpFollowers(group, isTarget);
      return [
        { group, replicas: votersOf(group).filter(({ brokerId }) => caughtUp.has(brokerId)) },
      ];
    };
    return this.#transfer(groups, this.#leaderships.electionMs, isTarget);
  }

  /** Hands over each group that a broker is ready to lead. */
  handOverReady(timeoutMs: number): Promise<TransferOutcome> {
    const groups = (): readonly Leadership[] =>
      this.#ledGroups().map((leadership) => ({
        ...leadership,
        replicas: this.#readyReplicas(leadership),
      }));
    return this.#transfer(groups, timeoutMs, (broker) => this.mayLead(broker));
  }

  /**
   * Hands over each group to a broker that is ready to lead it, and where there is none, to any
   * that `isTarget` allows.
   */
  handOver(timeoutMs: number, isTarget: (broker: BrokerId) => boolean): Promise<TransferOutcome> {
    const groups = (): readonly Leadership[] =>
      this.#ledGroups().map((leadership) => this.#preferringReady(leadership));
    return this.#transfer(groups, timeoutMs, isTarget);
  }

  /**
   * Hands over the groups that work better away from this broker's full disk. No leader can store
   * records unless most replicas have room. The controller and the coordinators write into the
   * reserve, so they stay for as long as it lasts.
   */
  leaveFullDisk(timeoutMs: number): Promise<TransferOutcome> {
    const { brokerId: self, logs } = this.#local;
    const { fullDisks, replicas: hosted } = this.#leaderships;
    // A new leader whose disk fills a moment later must know not to hand the group back.
    fullDisks.reportNow();
    const gains = ({ group, replicas }: Leadership): boolean => {
      const running = hosted.runningReplica(group.group);
      if (running?.wanted.topic.kind !== "clients") return !logs.takesRecords("awaited");
      const roomy = replicas.filter(
        ({ brokerId }) => brokerId !== self && !fullDisks.isFull(brokerId),
      );
      return roomy.length * 2 > replicas.length && !isReuploading(running.replica);
    };
    const groups = () =>
      this.#ledGroups()
        .filter(gains)
        .map((leadership) => this.#preferringReady(leadership));
    return this.#transfer(groups, timeoutMs, (broker) => this.mayLead(broker));
  }

  /** How many groups this broker leads, and which of them no other broker is ready to take. */
  describe(): Omit<DrainView, "untilMs"> {
    const leaderships = this.#ledGroups();
    const stuck = leaderships.filter((group) => this.#readyReplicas(group).length === 0);
    return { leaderCount: leaderships.length, stuck: stuck.map(({ name }) => name).toSorted() };
  }

  #transfer(
    groups: () => readonly Omit<Leadership, "name">[],
    timeoutMs: number,
    isUp: (broker: BrokerId) => boolean,
  ): Promise<TransferOutcome> {
    const { steadyTime } = this.#local;
    return transferLeaderships({ groups, isUp, timeoutMs, ...steadyTime });
  }

  /** Groups that this broker leads, the controller's included. */
  #ledGroups(): readonly Leadership[] {
    const { group: controller } = this.#local.controller;
    const own = controller?.role === "leader" ? [{ name: "controller", group: controller }] : [];
    const hosted = [...this.#leaderships.replicas.running()]
      .filter(({ group }) => group.role === "leader")
      .map(({ wanted, group }) => ({ name: nameOf(wanted), group }));
    return [...own, ...hosted].map(({ name, group }) => ({
      name,
      group,
      replicas: votersOf(group),
    }));
  }

  #preferringReady(leadership: Leadership): Leadership {
    const ready = this.#readyReplicas(leadership);
    return ready.length === 0 ? leadership : { ...leadership, replicas: ready };
  }

  /** Replicas that are ready to lead: caught up, and on a broker for which `mayLead` holds. */
  #readyReplicas({ replicas, group }: Leadership): readonly ReplicaIdentity[] {
    const caughtUp = caughtUpFollowers(group, (broker) => this.mayLead(broker));
    return replicas.filter(({ brokerId }) => caughtUp.has(brokerId));
  }
}

/** Such a leader stays, because the other replicas may lack the records that it uploads. */
function isReuploading({ archive }: HostedReplica): boolean {
  return archive?.reupload !== undefined;
}

function votersOf(group: RaftGroup): readonly ReplicaIdentity[] {
  return group.membership.confState.voters.map(replicaIdentity);
}
