import {
  type BrokerId,
  brokerId,
  type ClusterId,
  type DirectoryId,
  type GroupNumber,
  present,
  randomUuid,
  refusalError,
  type ReplicaIdentity,
  replicaNumber,
  SeededRandom,
  type TopicId,
} from "@stratalog/base";
import { isRetiredReplica } from "../core/broker-state.ts";
import { type ControllerCommand, handleControllerCommand } from "../core/controller-command.ts";
import { BASE_LEVEL, BUILD_FEATURE_LEVELS } from "../core/feature-level.ts";
import { emptyImage } from "../core/image.ts";
import { allGroups, type PlacedGroup } from "../core/placed-group.ts";
import type {
  BrokerCondition,
  ClusterHealth,
  ReplicaTrouble,
} from "../core/repair/cluster-health.ts";
import { planRepairs, type RepairPlan, type RepairPolicy } from "../core/repair/repair-plan.ts";
import { wantCommand } from "../core/repair/replica-change.ts";
import { replayMetadata } from "../core/replay.ts";
import { brokersOf, replicaOn } from "../core/replica-set.ts";

const GIB = 1024 ** 3;

/** Metadata with made-up health, in which a change settles when the test says so. */
export class ModelCluster implements ClusterHealth {
  image = emptyImage();
  balancing: RepairPolicy["balancing"] = "steady";
  readonly random: SeededRandom;
  /** Brokers that are not steady. */
  readonly states = new Map<number, BrokerCondition["state"]>();
  /** Brokers with limited room. */
  readonly roomBytes = new Map<number, number>();
  readonly suspects = new Set<number>();
  readonly #damaged = new Set<string>();
  readonly #clusterId: ClusterId;

  /** One broker for each rack of the list. The first three, or the first, form the cluster. */
  constructor(
    racks: readonly (string | undefined)[],
    { seed = 1, featureLevel = BASE_LEVEL } = {},
  ) {
    this.random = new SeededRandom(seed);
    this.#clusterId = randomUuid(this.random) as ClusterId;
    const voters = (racks.length >= 3 ? [1, 2, 3] : [1]).map(brokerId);
    this.run({ type: "form-cluster", clusterId: this.#clusterId, voters, featureLevel });
    for (const [index, rack] of racks.entries()) this.register(index + 1, { rack });
  }

  /** Commits a command, or throws its refusal. */
  run(command: ControllerCommand): void {
    const result = handleControllerCommand(this.image, command, this);
    if (!result.ok) throw refusalError(result);
    this.image = result.records.reduce(replayMetadata, this.image);
  }

  /** Registers a broker and unfences it; by default with a new data directory. */
  register(
    id: number,
    options: {
      readonly rack?: string | undefined;
      readonly host?: string;
      readonly machine?: string;
      readonly directoryId?: DirectoryId;
    } = {},
  ): void {
    const {
      rack,
      host = "127.0.0.1",
      machine,
      directoryId = randomUuid(this.random) as DirectoryId,
    } = options;
    this.run({
      type: "register-broker",
      clusterId: this.#clusterId,
      brokerId: brokerId(id),
      directoryId,
      incarnation: randomUuid(this.random),
      ...(rack !== undefined && { rack }),
      ...(machine !== undefined && { machine }),
      clientListeners: [],
      peerAddress: { host, port: id },
      featureLevels: BUILD_FEATURE_LEVELS,
    });
    this.fence(id, false);
  }

  fence(id: number, isFenced = true): void {
    const registration = present(this.image.brokers.get(brokerId(id)), "the broker");
    this.run({ ...registration, type: isFenced ? "fence-broker" : "unfence-broker" });
  }

  createTopic(name: string, partitionCount: number, replicationFactor?: number): void {
    const topicId = randomUuid(this.random) as TopicId;
    const factor = replicationFactor !== undefined && { replicationFactor };
    this.run({ type: "create-topic", topicId, name, partitionCount, ...factor });
  }

  group(name: string): PlacedGroup {
    return present(
      allGroups(this.image).find((placed) => placed.name === name),
      name,
    );
  }

  /** The settled brokers of a group. */
  brokersOf(name: string): readonly number[] {
    return brokersOf(this.group(name).set.replicas);
  }

  want(name: string, brokers: readonly number[]): void {
    const change = { reason: "balance", brokers: brokers.map(brokerId), renewed: [] } as const;
    this.run(wantCommand({ placed: this.group(name), ...change }));
  }

  settle(name: string): void {
    const { address, set } = this.group(name);
    this.run({ type: "settle-replicas", address, revision: set.revision ?? 0 });
  }

  damage(name: string, broker: number): void {
    const { group, set } = this.group(name);
    const replica = present(replicaOn(set, brokerId(broker)), "the replica");
    this.#damaged.add(`${group}/${replicaNumber(replica)}`);
  }

  /** Plans, and begins the changes. */
  plan(): RepairPlan {
    const plan = planRepairs(this.image, this, { movesMax: 2, balancing: this.balancing });
    for (const change of plan.changes) this.run(wantCommand(change));
    return plan;
  }

  /** Plans and settles until nothing changes. Returns all changes, and what is left. */
  heal(): RepairPlan {
    const changes: RepairPlan["changes"][number][] = [];
    while (changes.length < 2_000) {
      const plan = this.plan();
      changes.push(...plan.changes);
      const changing = allGroups(this.image).filter(({ set }) => set.wanted !== undefined);
      if (changing.length === 0) return { changes, pending: plan.pending };
      for (const { name } of changing) this.settle(name);
    }
    throw new Error("the changes do not end");
  }

  brokerOf(broker: BrokerId): BrokerCondition {
    const roomBytes = this.roomBytes.get(broker) ?? 1_000 * GIB;
    return {
      state: this.states.get(broker) ?? "steady",
      roomBytes,
      isSuspect: this.suspects.has(broker),
    };
  }

  troubleOf(group: GroupNumber, replica: ReplicaIdentity): ReplicaTrouble | undefined {
    const { state } = this.brokerOf(replica.brokerId);
    if (isRetiredReplica(this.image, replica)) return { kind: "retired", delay: undefined };
    if (state === "lost") return { kind: "away", delay: undefined };
    if (state === "away") return { kind: "away", delay: "not yet" };
    const isDamaged = this.#damaged.has(`${group}/${replicaNumber(replica)}`);
    return isDamaged ? { kind: "damaged", delay: undefined } : undefined;
  }

  /** Each partition has one GiB. */
  sizeBytesOf(group: GroupNumber): number {
    return group === 0 ? 0 : GIB;
  }

  peakBytesOf(group: GroupNumber): number {
    return this.sizeBytesOf(group);
  }

  copiedBytesOf(): number {
    return 0;
  }
}

/** A model of some brokers without racks. */
export function modelOf(brokerCount: number): ModelCluster {
  return new ModelCluster(Array.from({ length: brokerCount }, () => undefined));
}
