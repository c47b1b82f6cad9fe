import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import {
  type BrokerId,
  brokerId,
  type DirectoryId,
  groupNumber,
  machineClock,
  machineTimers,
  type PartitionNumber,
  type ReplicaEpoch,
  silentLogger,
  sleep,
  type TopicId,
} from "@stratalog/base";
import { DEADLINES, testRandom } from "@stratalog/base/testing";
import { findRevisions, makeRun } from "@stratalog/key-index";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { frameCodec, LogStore, NodeFileSystem } from "@stratalog/log-store";
import { emptyImage, type MetadataImage, type TopicImage } from "@stratalog/metadata";
import { Deadlines, type PartitionService } from "@stratalog/partition";
import { type PeerAddress, PeerHub, type PeerLink, RaftHost } from "@stratalog/raft-host";
import { batchTasks } from "@stratalog/record-batch";
import {
  forgetPartition,
  FullDisks,
  LeaderTable,
  LogStartGossip,
  partitionOpener,
  ReplicaIndexes,
  ReplicaRegistry,
} from "@stratalog/replicas";
import { sequencedBatch } from "@stratalog/replicas/testing";
import { loadBrokerConfig } from "../config/load-broker-config.ts";

/** An image with one topic, "orders", whose replicas are on these brokers. */
export function ordersImage(
  partitionCount: number,
  brokers: readonly number[],
  config: TopicImage["config"] = {},
): MetadataImage {
  const topic: TopicImage = {
    topicId: "3f6a0a3e-0000-4000-8000-000000000001" as TopicId,
    name: "orders",
    kind: "clients",
    replicationFactor: brokers.length,
    config,
    partitions: Array.from({ length: partitionCount }, (_, index) => ({
      partition: index as PartitionNumber,
      group: groupNumber(index + 1),
      replicas: rotate(brokers, index).map((id) => ({
        brokerId: brokerId(id),
        replicaEpoch: 1 as ReplicaEpoch,
      })),
    })),
  };
  const empty = emptyImage();
  return {
    ...empty,
    nextGroup: partitionCount + 1,
    topics: empty.topics.with(topic.topicId, topic),
    topicIds: empty.topicIds.with(topic.name, topic.topicId),
  };
}

function rotate(brokers: readonly number[], count: number): readonly number[] {
  const start = count % brokers.length;
  return [...brokers.slice(start), ...brokers.slice(0, start)];
}

/**
 * Replicas over the real log store, Raft host and key-value store, with metadata that is made up:
 * a broker's inside.
 */
export interface HostingNode {
  readonly id: BrokerId;
  partition(number: number): PartitionService;
  /** Stops cleanly. Rejects when storage failed meanwhile. */
  stop(): Promise<void>;
}

export interface HostingNodeOptions {
  /** Whether its disk counts as full, and it stores no records of other leaders. Default: never. */
  isDiskFull?(): boolean;
  readonly id: number;
  readonly directory: string;
  readonly image: MetadataImage;
  readonly link: PeerLink;
  readonly peers?: ReadonlyMap<BrokerId, PeerAddress>;
}

export async function startHostingNode(options: HostingNodeOptions): Promise<HostingNode> {
  const id = brokerId(options.id);
  const directory = join(options.directory, String(id));
  await mkdir(directory, { recursive: true });
  const isDiskFull = (): boolean => options.isDiskFull?.() === true;
  const clock = machineClock;
  const timers = machineTimers;
  const logger = silentLogger;
  const keyValue = await LevelKeyValueStore.open(join(directory, "kv"));
  const failures: Error[] = [];
  const onFatal = (error: Error): void => void failures.push(error);
  const fileSystem = new NodeFileSystem();
  const base = { fileSystem, keyValue, clock, timers, logger, directory, onFatal };
  // A store on a disk that is really full keeps looking for files to remove. This one sees free
  // space, so only its checkpoints do that.
  const freeing = options.isDiskFull && { checkpointIntervalMs: 250 };
  const logs = await LogStore.open({ ...base, ...freeing, walFileBytes: 4 * 1024 * 1024 });
  const directoryId = `directory-${id}` as DirectoryId;
  const incarnation = String(Math.round(machineClock.monotonicMs()));
  const hub = new PeerHub({ self: id, link: options.link, timers, logger });
  hub.link.setHello({
    protocolVersion: 1,
    clusterId: "test",
    brokerId: id,
    directoryId,
    incarnation,
  });
  if (options.peers !== undefined) hub.setPeers(options.peers);
  const host = new RaftHost({
    brokerId: id,
    clock,
    timers,
    random: testRandom,
    storage: logs,
    codec: frameCodec,
    peers: hub.link,
    logger,
    takesRecords: () => !isDiskFull(),
    onGroupFailed: (group, { reason }) => onFatal(new Error(`group ${group}: ${reason}`)),
  });
  hub.attach(host);
  await hub.start();
  host.start();
  const deadlines = new Deadlines(clock, timers);
  const { topicDefaults } = loadBrokerConfig({ flags: ["node.id=1", `data.dir=${directory}`] });
  const inflate = (batch: Uint8Array) => batchTasks.recode(batch, Infinity);
  const shared = { timers, random: testRandom, inflate };
  const opener = partitionOpener({
    archives: {
      clusterId: "",
      bucket: undefined,
      isDiskShort: () => false,
      firstGenerationOf: () => 0,
    },
    clock,
    deadlines,
    keyValue,
    logger,
    onFatal,
    defaults: topicDefaults,
    pressure: () => "none",
    queues: shared,
    indexes: new ReplicaIndexes({
      rowsMax: Infinity,
      ...shared,
      fileSystem,
      dataDirectory: directory,
      makeRun: (job) => makeRun(fileSystem, job),
      findRevisions: (job) => findRevisions(fileSystem, job),
      controller: { submit: () => Promise.reject(new Error("this node has no controller")) },
      logger,
    }),
  });
  const registration = {
    brokerId: id,
    directoryId,
    incarnation,
    brokerEpoch: 1,
    clientListeners: [],
    peerAddress: { host: "127.0.0.1", port: 0 },
    isFenced: false,
  };
  const brokers = new Map([[id, registration]]);
  const registry = new ReplicaRegistry({
    broker: id,
    directoryId,
    incarnation,
    metadata: { image: { ...options.image, brokers }, onChange: () => () => {} },
    logs,
    host,
    openers: { clients: opener, coordinator: opener },
    forgetState: ({ group }) => forgetPartition(keyValue, group),
    leaders: new LeaderTable(clock),
    isUp: (broker) => options.link.isUp(broker),
    onLedGroupsChange: () => {},
    clock,
    timers,
    logger,
  });
  const channel = hub.gossip;
  const logStarts = new LogStartGossip({ channel, replicas: registry });
  logStarts.start();
  const onFull = (broker: BrokerId): void => logStarts.sendTo(broker);
  const fullDisks = new FullDisks({ channel, clock, timers, isOwnFull: isDiskFull, onFull });
  fullDisks.start();
  await registry.start();
  return {
    id,
    partition(number) {
      const place = registry.lookup("orders", number);
      if (place.kind !== "local") throw new Error(`partition ${number} is ${place.kind}`);
      return place.replica;
    },
    async stop() {
      fullDisks.stop();
      await host.stop();
      await hub.stop();
      await registry.stop();
      await logs.close();
      await keyValue.close();
      deadlines.close();
      if (failures[0] !== undefined) throw failures[0];
    },
  };
}

/** Produces to whichever node leads, again and again until it is stored. */
export async function produceSomewhere(
  nodes: readonly HostingNode[],
  partition: number,
  record: { readonly value: string; readonly sequence: number },
): Promise<{
  readonly baseOffset: number;
  readonly duplicate: boolean;
  readonly leader: BrokerId;
}> {
  const deadlineMs = machineClock.monotonicMs() + DEADLINES.waitMs;
  for (;;) {
    const leader = nodes.find((node) => node.partition(partition).isLeader);
    try {
      if (leader === undefined) throw new Error(`nobody leads partition ${partition}`);
      const batch = sequencedBatch(record.value, record.sequence);
      const replica = leader.partition(partition);
      const answer = await replica.produce({ batch, acks: "all", timeoutMs: DEADLINES.waitMs });
      return { ...answer, leader: leader.id };
    } catch (error) {
      if (machineClock.monotonicMs() > deadlineMs) throw error;
      await sleep(machineTimers, 10);
    }
  }
}
