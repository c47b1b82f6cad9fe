import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster, type ProcessClusterOptions } from "../../kit/clusters/process-cluster.ts";
import type { GroupState, KafkaServer } from "./kafka-server.ts";
import type { SentRecord, StoredRecord } from "./records.ts";

/** Brokers of Stratalog, with the SDK as the second client. */
export class StratalogServer implements KafkaServer {
  readonly client: Stratalog;
  readonly #cluster: ProcessCluster;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
    // By default, the first call would have five seconds, while the tests start their processes.
    this.client = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
  }

  static async start(
    more: ProcessClusterOptions["settings"] = {},
    brokers: 1 | 3 = 3,
  ): Promise<StratalogServer> {
    const settings = {
      "group.initial.rebalance.delay.ms": 0,
      "log.cleaner.backoff.ms": 200,
      ...more,
    };
    const cluster = await ProcessCluster.start({ brokers, servesKafka: true, settings });
    return new StratalogServer(cluster);
  }

  get bootstrap(): string {
    return this.#cluster.kafkaAddresses.join(",");
  }

  async write(topic: string, records: readonly SentRecord[]): Promise<void> {
    await using producer = this.client.producer();
    await producer.sendBatch({ topic, records });
  }

  async read(topic: string): Promise<readonly StoredRecord[]> {
    const records: StoredRecord[] = [];
    for await (const record of this.client.replay({ topic })) {
      records.push({
        partition: record.partition,
        offset: record.position,
        timestamp: record.timestamp,
        key: record.keyText(),
        value: record.text(),
        headers: Object.fromEntries(
          record.headers.map(({ key }) => [key, record.header(key) ?? ""]),
        ),
      });
    }
    return records;
  }

  async compact(topic: string): Promise<void> {
    const admin = this.client.admin();
    const set = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
    await admin.alterConfig(topic, { set });
    await eventually(`${topic} is compacted`, async () => {
      const partitions = await admin.describeCompaction(topic);
      return partitions.length > 0 && partitions.every(({ dirtyBytes }) => dirtyBytes === 0);
    });
  }

  async describeGroup(group: string, topic: string): Promise<GroupState> {
    const groups = await this.client.admin().listGroups();
    // The first member makes the group.
    if (!groups.some(({ groupId }) => groupId === group)) {
      return { settledCount: 0, committedCount: 0 };
    }
    const { state, members, offsets } = await this.client.admin().describeGroup(group);
    const ofTopic = offsets.filter((committed) => committed.topic === topic);
    return {
      settledCount: state === "stable" ? members.length : 0,
      committedCount: ofTopic.reduce((sum, { offset }) => sum + Number(offset), 0),
    };
  }

  async killLeader(topic: string): Promise<() => Promise<void>> {
    const { partitions } = await this.client.admin().describeTopic(topic);
    const leader = partitions[0]?.leader;
    if (leader === undefined) throw new Error(`partition 0 of ${topic} has no leader`);
    return await this.killBroker(leader);
  }

  /** `kill -9`. Resolves with the function that starts the broker again. */
  async killBroker(id: number): Promise<() => Promise<void>> {
    const broker = this.#cluster.broker(id);
    await broker.kill();
    return () => broker.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.#cluster[Symbol.asyncDispose]();
  }
}
