import {
  type BrokerId,
  brokerId,
  type ClusterId,
  CodedError,
  type DirectoryId,
  type GroupNumber,
  machineTimers,
  present,
  SeededRandom,
  type TopicId,
} from "@stratalog/base";
import {
  type ControllerCommand,
  emptyImage,
  handleControllerCommand,
  type MetadataImage,
  type MetadataRecord,
  queueRetention,
  replayMetadata,
  type ControllerResponseOf,
  topicByName,
} from "@stratalog/metadata";
import type { PartContext, PartitionService } from "@stratalog/partition";
import { FakeReplication, openLeader, type ReplicaHarness } from "@stratalog/partition/testing";
import { QueuePart, SchedulePart } from "@stratalog/queues";
import { batchTasks } from "@stratalog/record-batch";
import type { TransactionStatus } from "@stratalog/transactions";
import type { PreferredElections } from "../ports/elections.ts";
import type { StoreReplacement } from "../ports/store-replacements.ts";
import type { QueueActivity } from "../ports/queue-activity.ts";
import type { OperatedQueues, QueueLeaders } from "../ports/queue-leaders.ts";
import { followSchedules } from "../schedules/partition-schedules.ts";
import type {
  LedPartition,
  LogSizes,
  ReplicaLookup,
  ReplicaPlace,
} from "../ports/replica-lookup.ts";
import type { ClusterMetadata, Controller, GroupLeader, Leaders } from "../ports/cluster.ts";
import type { Health, OwnTroubles } from "../ports/health.ts";
import { NO_RESULTS } from "./no-results.ts";

const UUID = "00000000-0000-4000-8000-00000000000";

/** The queues of a local replica. */
interface OpenQueues {
  readonly topicId: TopicId;
  readonly group: GroupNumber;
  readonly replica: PartitionService;
  readonly part: QueuePart;
  readonly partition: number;
  readonly schedules: SchedulePart;
}

/**
 * Metadata, controller and replica lookup in one fake, with replicas on fake Raft groups. Broker 1
 * is local; 2 and 3 are remote.
 */
export class FakeCluster
  implements
    ClusterMetadata,
    Controller,
    PreferredElections,
    Health,
    Leaders,
    QueueLeaders,
    ReplicaLookup
{
  image: MetadataImage = emptyImage();
  appliedIndex = 0;
  isCurrent = true;
  /** Whether proposals of replicas commit automatically, one turn later. */
  commits: "at-once" | "by-hand" = "at-once";
  /** Whether new partitions elect their first replica automatically. */
  elects: "at-once" | "by-hand" = "at-once";
  /** The coordinator's answers to partitions, by producer id. */
  readonly transactions = new Map<number, TransactionStatus>();
  readonly harnesses = new Map<string, ReplicaHarness>();
  readonly #queues = new Map<PartitionService, OpenQueues>();
  readonly #random = new SeededRandom(7);
  readonly #callbacks = new Set<() => void>();
  readonly #leaders = new Map<GroupNumber, GroupLeader>();

  /** A formed cluster of three brokers whose listener "client" is on port 9000 + 10 * id. */
  static formed(): FakeCluster {
    const cluster = new FakeCluster();
    cluster.apply({
      type: "cluster-formed",
      clusterId: `${UUID}c` as ClusterId,
      voters: [brokerId(1)],
    });
    for (const id of [1, 2, 3]) cluster.register(id);
    return cluster;
  }

  register(id: number): void {
    this.apply({
      type: "broker-registered",
      brokerId: brokerId(id),
      directoryId: `${UUID}${id}` as DirectoryId,
      incarnation: `${UUID}${id}`,
      brokerEpoch: id,
      rack: `r${id}`,
      clientListeners: [{ name: "client", host: `b${id}.test`, port: 9000 + 10 * id }],
      peerAddress: { host: `b${id}.test`, port: 1 },
      isFenced: false,
    });
  }

  /** Creates a topic that this broker leads, with replicas that accept records immediately. */
  async addTopic(name: string, partitionCount: number): Promise<void> {
    const topicId = `${UUID}${this.image.topics.size}` as TopicId;
    await this.submit({ type: "create-topic", topicId, name, partitionCount });
    for (const partition of present(topicByName(this.image, name), name).partitions) {
      this.lead(partition.group, 1);
      const scheduling = { timers: machineTimers, queues: (): QueuePart => parts.queues };
      const harness = await openLeader(
        { askCoordinator: async (producerId) => this.transactions.get(producerId) },
        {
          queues: { create: (context) => this.#newQueuePart(context) },
          schedules: { create: (context) => new SchedulePart(context, scheduling) },
        },
      );
      const { replica, parts } = harness;
      this.#queues.set(replica, {
        topicId,
        ...partition,
        replica,
        part: parts.queues,
        schedules: parts.schedules,
      });
      this.harnesses.set(`${name}/${partition.partition}`, harness);
      this.#commitByItself(harness.raft);
    }
  }

  harness(topic: string, partition: number): ReplicaHarness {
    return present(this.harnesses.get(`${topic}/${partition}`), `${topic}/${partition}`);
  }

  lead(group: GroupNumber, id: number, term = 1): void {
    this.#leaders.set(group, { leader: brokerId(id), term });
    for (const callback of this.#callbacks) callback();
  }

  apply(record: MetadataRecord): void {
    this.image = [record].reduce(replayMetadata, this.image);
    this.appliedIndex++;
    if (/^(queues|schedule)-/.test(record.type)) this.#updateQueues();
    for (const callback of this.#callbacks) callback();
  }

  /** Takes over another cluster's metadata in one step, like a broker that was behind. */
  follow(other: FakeCluster): void {
    this.image = other.image;
    this.appliedIndex = other.appliedIndex;
    for (const callback of this.#callbacks) callback();
  }

  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    return () => this.#callbacks.delete(callback);
  }

  get listenerCount(): number {
    return this.#callbacks.size;
  }

  async submit<C extends ControllerCommand>(command: C): Promise<ControllerResponseOf<C>> {
    const verdict = handleControllerCommand(this.image, command, { random: this.#random });
    if (!verdict.ok) {
      throw new CodedError(verdict.code, verdict.message, { details: verdict.details ?? {} });
    }
    // The copy follows one turn later, like a broker's.
    setImmediate(() => {
      verdict.records.forEach((record) => this.apply(record));
      if (this.elects === "at-once") this.#elect();
    });
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    // The response's type follows from the command's.
    return verdict.response as ControllerResponseOf<C>;
  }

  /** Hands over where the preferred leader is not fenced. Others hear of it one turn later. */
  async giveBack(leader: BrokerId, groups: readonly GroupNumber[]): Promise<GroupNumber[]> {
    const partitions = [...this.image.topics.values()].flatMap((topic) => topic.partitions);
    return partitions.flatMap(({ group, replicas: [preferred] }) => {
      const isLed = groups.includes(group) && this.leaderOf(group)?.leader === leader;
      if (!isLed || !preferred || this.image.brokers.get(preferred.brokerId)?.isFenced) return [];
      setImmediate(() => this.lead(group, preferred.brokerId));
      return [group];
    });
  }

  leaderOf(group: GroupNumber): GroupLeader | undefined {
    return this.#leaders.get(group);
  }

  /** Answer to the next query about replication. */
  led: readonly LedPartition[] = [];
  damagedCount = 0;

  ledPartitions(): readonly LedPartition[] {
    return this.led;
  }

  sizesOf(): LogSizes | undefined {
    return { sizeBytes: 0, storedBytes: 0, compressionBacklogBytes: 0 };
  }

  /** Brokers whose replicas, of every group, are out of sync or damaged, and those out of reach. */
  lagging: readonly number[] = [];
  damaged: readonly number[] = [];
  disconnected: readonly number[] = [];

  laggingBrokers(): readonly BrokerId[] {
    return this.lagging.map(brokerId);
  }

  damagedBrokers(): readonly BrokerId[] {
    return this.damaged.map(brokerId);
  }

  isConnected(broker: BrokerId): boolean {
    return !this.disconnected.includes(broker);
  }

  mayHaveController(): boolean {
    return true;
  }

  ownTroubles(): OwnTroubles {
    return {
      isDiskFull: false,
      failingCompactionCount: 0,
      underReplicatedInternal: [],
      warnings: [],
      dangers: [],
    };
  }

  hasRecords(_leader: BrokerId, groups: readonly GroupNumber[]): Promise<boolean> {
    const asked = [...this.#queues.values()].filter(({ group }) => groups.includes(group));
    return Promise.resolve(asked.some(({ replica }) => replica.highWatermark > 0));
  }

  startOffsets(_leader: BrokerId, groups: readonly GroupNumber[]): Promise<readonly number[]> {
    return Promise.resolve(groups.map(() => 0));
  }

  sizeBytes(): Promise<number> {
    return Promise.resolve(0);
  }

  backUp(): Promise<number> {
    return Promise.resolve(0);
  }

  debtOf(): Promise<{ readonly dueMs: undefined }> {
    return Promise.resolve({ dueMs: undefined });
  }

  replaceStore(): Promise<StoreReplacement> {
    return Promise.resolve({ url: "", isNeeded: false, partitions: [] });
  }

  checkTakeOver(): Promise<void> {
    return Promise.resolve();
  }

  ownStore(): undefined {
    return undefined;
  }

  currentLeaderOf(group: GroupNumber): GroupLeader | undefined {
    return this.leaderOf(group);
  }

  lookup(topic: string, partition: number): ReplicaPlace {
    const harness = this.harnesses.get(`${topic}/${partition}`);
    const replica: PartitionService | undefined = harness?.replica;
    if (replica !== undefined) {
      return { kind: "local", replica, queues: this.#queues.get(replica)?.part };
    }
    const known = topicByName(this.image, topic)?.partitions[partition];
    if (known === undefined) return { kind: "unknown" };
    const leader = this.leaderOf(known.group);
    return { kind: "elsewhere", leader: leader?.leader, leaderEpoch: leader?.term };
  }

  readonly queueActivity: QueueActivity = {
    read: () => ({ done: [], retried: [], dead: [], elapsedMs: 0, coveredMs: 0 }),
  };

  queuesAt(leader: BrokerId, group: GroupNumber): OperatedQueues {
    const isHere = leader === 1;
    const found = [...this.#queues.values()].find((one) => isHere && one.group === group);
    if (found === undefined) {
      throw new CodedError("BROKER_NOT_AVAILABLE", `broker ${leader} cannot be reached`);
    }
    const { part, replica } = found;
    return {
      describe: (queue) => part.describe(queue),
      peek: (queue, request) => part.peek(queue, request),
      wait: (queue, request) => part.wait(queue, request),
      revive: (queue, selection) => part.revive(queue, selection),
      purge: (queue, selection) => part.purge(queue, selection),
      cancel: (queue, offset) => part.cancel(queue, offset),
      cancelJobs: (queue, job, options) => part.cancelJobs(queue, job, options),
      get: (queue, job, options) => part.get(queue, job, options),
      schedules: (queue, query) => found.schedules.describe(queue, query),
      results: NO_RESULTS,
      endHold: (queue) => part.endHold(queue),
      reset: (queue, to) => {
        const { logStartOffset: earliest, highWatermark: latest } = replica.bounds;
        return part.reset(queue, typeof to === "number" ? to : { earliest, latest }[to]);
      },
    };
  }

  #newQueuePart(context: PartContext): QueuePart {
    return new QueuePart(context, {
      timers: machineTimers,
      random: this.#random,
      inflate: (batch) => batchTasks.recode(batch, Infinity),
    });
  }

  #updateQueues(): void {
    for (const { topicId, partition, part, schedules } of this.#queues.values()) {
      const topic = this.image.topics.get(topicId);
      if (topic === undefined) continue;
      const { queues = [], nextQueueNumber: nextNumber = 1, config } = topic;
      const retention = { retentionMs: -1, retentionBytes: -1 };
      part.update({ topic: { queues, nextNumber, ...queueRetention(config) }, retention });
      schedules.update(followSchedules(partition)(topic));
    }
  }

  #elect(): void {
    for (const { partitions } of this.image.topics.values()) {
      for (const { group, replicas } of partitions) {
        const first = replicas[0];
        if (first !== undefined && !this.#leaders.has(group)) this.lead(group, first.brokerId);
      }
    }
  }

  #commitByItself(raft: FakeReplication): void {
    const propose = raft.propose.bind(raft);
    raft.propose = (proposal) => {
      const answer = propose(proposal);
      if (answer.ok && this.commits === "at-once") queueMicrotask(() => raft.commit());
      return answer;
    };
  }
}
