import {
  type BrokerId,
  brokerId,
  CodedError,
  type GroupNumber,
  present,
  replicaIdentity,
  replicaNumber,
  SeededRandom,
  silentLogger,
  type TopicId,
  withTimeout,
} from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore, settle } from "@stratalog/base/testing";
import {
  BASE_LEVEL,
  BUILD_FEATURE_LEVELS,
  type ControllerCommand,
  emptyImage,
  handleControllerCommand,
  MetadataView,
  type PartitionImage,
  replayMetadata,
  type TopicImage,
} from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import { FakeRaftCluster, type FakeRaftGroup } from "@stratalog/state-machine/testing";
import type { TransactionStatus } from "@stratalog/transactions";
import { type BrokerCoordinators, brokerCoordinators } from "../broker-coordinators.ts";
import { type CoordinatorSettings, COORDINATORS } from "../coordinator-kinds.ts";
import type { GroupCoordinators } from "../groups/group-coordinators.ts";
import type { HostedCoordinator } from "../host/coordinator-host.ts";
import type { CoordinatorContext } from "../host/coordinator-kind.ts";
import type { CoordinatorTable } from "../host/coordinator-table.ts";

/** Retention of unused groups. */
export const OFFSETS_RETENTION_MS = 3_600_000;

const CLUSTER_ID = "00000000-0000-4000-8000-0000000000c1" as never;

function uuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

/** A broker of a {@link CoordinatorCluster}. */
export interface CoordinatorBroker extends Omit<BrokerCoordinators, "groups"> {
  readonly id: BrokerId;
  readonly coordinators: GroupCoordinators;
  readonly store: MemoryKeyValueStore;
  readonly hosted: Map<
    GroupNumber,
    { readonly replica: HostedCoordinator; readonly raft: FakeRaftGroup }
  >;
}

/** A partition as a coordinator of transactions sees it. */
interface StandInPartition {
  readonly leader: BrokerId;
  admitTransaction?(producerId: number, opened: TransactionStatus): void;
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void>;
}

/**
 * Brokers that host the coordinators of a table, over Raft groups whose elections the test decides
 * (commits take `commitMs`) and a metadata image that all of them see at once.
 */
export class CoordinatorCluster {
  readonly time = new ManualTime();
  readonly view = new MetadataView();
  /** Whether the brokers' metadata is up to date since their start. */
  isCurrent = true;
  readonly fatal: Error[] = [];
  readonly brokers: CoordinatorBroker[] = [];
  /** Stand-ins for the partitions of clients' topics, by Raft group. */
  readonly partitions = new Map<GroupNumber, StandInPartition>();
  /** The calls between brokers so far. */
  readonly calls: { readonly to: BrokerId; readonly method: string }[] = [];
  /** Brokers that answer no call. */
  readonly silent = new Set<BrokerId>();
  readonly #handlers = new Map<string, Parameters<Calls["handle"]>[2]>();
  readonly #leaderListeners = new Set<() => void>();
  readonly #random = new SeededRandom(5);
  readonly #rafts = new Map<GroupNumber, FakeRaftCluster>();
  readonly #leaders = new Map<GroupNumber, FakeRaftGroup>();
  readonly #commitMs: number;
  readonly #table: CoordinatorTable<CoordinatorSettings>;
  #topicNumber = 0;
  #metadataIndex = 0;

  constructor(brokerCount: number, commitMs = 2, table = COORDINATORS) {
    this.#table = table;
    this.#commitMs = commitMs;
    this.view.replace(emptyImage(), 0);
    this.change({
      type: "form-cluster",
      clusterId: CLUSTER_ID,
      voters: [],
      featureLevel: BASE_LEVEL,
    });
    for (let id = 1; id <= brokerCount; id++) {
      this.change({
        type: "register-broker",
        clusterId: CLUSTER_ID,
        brokerId: brokerId(id),
        directoryId: uuid(id) as never,
        incarnation: uuid(100 + id),
        featureLevels: BUILD_FEATURE_LEVELS,
        clientListeners: [],
        peerAddress: { host: "127.0.0.1", port: id },
      });
      this.change({ type: "unfence-broker", brokerId: brokerId(id), brokerEpoch: id });
    }
    for (let id = 1; id <= brokerCount; id++) this.brokers.push(this.#broker(id));
  }

  /** Carries out a metadata command as the controller would. */
  change(command: ControllerCommand): unknown {
    const result = handleControllerCommand(this.view.image, command, { random: this.#random });
    if (!result.ok) throw new Error(`${result.code}: ${result.message}`);
    this.#metadataIndex += 1;
    this.view.replace(result.records.reduce(replayMetadata, this.view.image), this.#metadataIndex);
    return result.response;
  }

  createTopic(name: string, partitionCount: number): void {
    this.#topicNumber += 1;
    const topicId = uuid(1_000 + this.#topicNumber) as TopicId;
    this.change({ type: "create-topic", topicId, name, partitionCount });
  }

  /**
   * Opens what the metadata places, as the replica registry does, and elects the preferred leaders.
   */
  async host(): Promise<void> {
    for (const topic of this.view.image.topics.values()) {
      if (topic.kind !== "coordinator") continue;
      for (const partition of topic.partitions) {
        for (const identity of partition.replicas) {
          const broker = this.broker(identity.brokerId);
          if (!broker.hosted.has(partition.group)) {
            await this.#open(broker, { topic, partition }, replicaNumber(identity));
          }
        }
        if (!this.#leaders.has(partition.group)) this.#electFirst(partition.group);
      }
    }
    await this.run(10);
  }

  broker(id: number): CoordinatorBroker {
    return present(
      this.brokers.find((broker) => broker.id === id),
      `broker ${id}`,
    );
  }

  /** Every group that a broker leads goes to another one. */
  failOver(from: BrokerId): void {
    for (const [group, leader] of this.#leaders) {
      if (replicaIdentity(leader.self).brokerId !== from) continue;
      const next = this.brokers.find(({ id, hosted }) => id !== from && hosted.has(group));
      const raft = present(next?.hosted.get(group)?.raft, "another replica");
      this.#leaders.set(group, raft);
      this.#raft(group).elect(raft);
    }
    this.announceLeaders();
  }

  /** Tells the brokers that leaders have changed. */
  announceLeaders(): void {
    for (const listener of this.#leaderListeners) listener();
  }

  /** Stops a broker and starts it again with the same store. */
  async restart(broker: CoordinatorBroker): Promise<CoordinatorBroker> {
    for (const [group, { replica, raft }] of broker.hosted) {
      await replica.close("stop");
      this.#raft(group).remove(raft);
    }
    const again = this.#broker(broker.id, broker.store.crash());
    this.brokers[this.brokers.indexOf(broker)] = again;
    await this.host();
    return again;
  }

  async run(durationMs: number): Promise<void> {
    await this.time.advanceAsync(durationMs);
    await settle();
  }

  #broker(id: number, store = new MemoryKeyValueStore()): CoordinatorBroker {
    const client: Controller = {
      // `change` returns the handler's response to this command.
      submit: (command) => Promise.resolve(this.change(command) as never),
    };
    const context: Omit<CoordinatorContext, "transactions"> = {
      brokerId: brokerId(id),
      view: this.view,
      isCurrent: () => this.isCurrent,
      store,
      clock: this.time,
      timers: this.time,
      random: new SeededRandom(id),
      logger: silentLogger,
      onFatal: (_what, error) => this.fatal.push(error),
      client,
      leaders: { leaderOf: (group) => this.#leaderOf(group) },
      replicationFactor: Math.min(3, this.view.image.brokers.size),
      requestTimeoutMs: 10_000,
    };
    const groups = {
      partitionCount: 2,
      pingIntervalMs: 3_000,
      pollTiming: { sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5_000 },
      classicSessionMs: { min: 6_000, max: 1_800_000 },
      offsetsRetentionMs: OFFSETS_RETENTION_MS,
      reconnectMs: 10_000,
      initialRebalanceDelayMs: 3_000,
    };
    const settings = { groups, transactions: { partitionCount: 2, limits: {} } };
    const peers = this.#peersOf(brokerId(id));
    const { groups: coordinators, ...rest } = brokerCoordinators(
      context,
      settings,
      peers,
      this.#table,
    );
    return { id: brokerId(id), ...rest, coordinators, store, hosted: new Map() };
  }

  #peersOf(self: BrokerId): Parameters<typeof brokerCoordinators>[2] {
    const calls: Calls = {
      call: (to, method, body, { timeoutMs }) => {
        this.calls.push({ to, method });
        const handler = this.#handlers.get(`${to} ${method}`);
        if (handler === undefined) throw new CodedError("BROKER_NOT_AVAILABLE", `no broker ${to}`);
        const answer = this.silent.has(to) ? new Promise<never>(() => {}) : handler(self, body);
        return withTimeout(this.time, answer, { timeoutMs, what: method });
      },
      handle: (method, _callers, handler) => this.#handlers.set(`${self} ${method}`, handler),
      demandMember: () => {},
    };
    const onChange = (listener: () => void) => {
      this.#leaderListeners.add(listener);
      return () => this.#leaderListeners.delete(listener);
    };
    return {
      calls,
      timers: this.time,
      leaders: { leaderOf: (group) => this.#leaderOf(group), onChange },
      replicaOf: (group) =>
        this.partitions.get(group) ?? this.broker(self).hosted.get(group)?.replica,
    };
  }

  #leaderOf(group: GroupNumber) {
    const leader = this.partitions.get(group)?.leader;
    if (leader !== undefined) return { leader, term: 1 };
    const raft = this.#leaders.get(group);
    if (raft === undefined) return undefined;
    return { leader: replicaIdentity(raft.self).brokerId, term: raft.term };
  }

  async #open(
    broker: CoordinatorBroker,
    { topic, partition }: { readonly topic: TopicImage; readonly partition: PartitionImage },
    self: number,
  ): Promise<void> {
    const log = { dropPrefix: () => {} };
    const replica = await broker.hosts.open({ topic, partition, log });
    const raft = this.#raft(partition.group);
    const member = raft.join(self, replica.listener as never, replica.appliedIndex);
    replica.attach(member as never);
    raft.deliver(member);
    broker.hosted.set(partition.group, { replica, raft: member });
  }

  #raft(group: GroupNumber): FakeRaftCluster {
    return this.#rafts.getOrInsertComputed(
      group,
      () => new FakeRaftCluster(this.time, { commitMs: this.#commitMs }),
    );
  }

  #electFirst(group: GroupNumber): void {
    const host = present(
      this.brokers.find(({ hosted }) => hosted.has(group)),
      "a replica",
    );
    const { raft } = present(host.hosted.get(group), "a replica");
    this.#leaders.set(group, raft);
    this.#raft(group).elect(raft);
  }
}
