import { BASE_LEVEL, present } from "@stratalog/base";
import {
  type AppendFate,
  FakeBroker,
  type PendingAppend,
  type SharedByBrokers,
} from "./fake-broker.ts";
import { FakePartition } from "./fake-partition.ts";

/** In-memory brokers for SDK tests, with real gRPC on loopback. */
export class FakeCluster implements SharedByBrokers {
  readonly topics = new Map<string, FakePartition[]>();
  /** Topic ids by name; a recreated topic has another one. */
  readonly topicIds = new Map<string, string>();
  /** Configuration that topics were created with. */
  readonly configs = new Map<string, readonly object[]>();
  readonly brokers: FakeBroker[] = [];
  /** Chooses the outcome of each append. Default: "store". */
  fateOf: (append: PendingAppend) => AppendFate = () => "store";
  /** Chooses the block that is pushed in place of a batch. Default: none. */
  blockOf: SharedByBrokers["blockOf"] = () => undefined;
  /** Chooses the checksum that is sent with a batch's block. Default: the right one. */
  blocksCrcOf: SharedByBrokers["blocksCrcOf"] = () => undefined;
  nextProducerId = 1;
  clusterId = "fake";
  featureLevel: number = BASE_LEVEL;
  version = 1;
  /** Bytes of credit that consumers have granted and brokers have not used. */
  grantedBytes = 0;

  /** Starts brokers 1 to `brokerCount`. */
  static async start(brokerCount = 1): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (let id = 1; id <= brokerCount; id++) {
      const broker = new FakeBroker(id, cluster);
      await broker.start();
      cluster.brokers.push(broker);
    }
    return cluster;
  }

  get addresses(): readonly string[] {
    return this.brokers.map((broker) => broker.address);
  }

  createTopic(name: string, partitionCount: number, config: readonly object[] = []): void {
    this.configs.set(name, config);
    const partitions = Array.from(
      { length: partitionCount },
      (_, index) => new FakePartition((index % this.brokers.length) + 1),
    );
    this.topics.set(name, partitions);
    this.version++;
    this.topicIds.set(name, `${name}-${this.version}`);
  }

  /** One more partition, led by the first broker. */
  addPartition(topic: string): void {
    present(this.topics.get(topic), topic).push(new FakePartition(1));
    this.version++;
  }

  partition(topic: string, partition: number): FakePartition {
    return present(this.topics.get(topic)?.[partition], `${topic}/${partition}`);
  }

  /** Moves the leadership of a partition, as an election does. */
  moveLeader(topic: string, partition: number, brokerId: number): void {
    const moved = this.partition(topic, partition);
    moved.leader = brokerId;
    moved.leaderEpoch++;
    this.version++;
    for (const broker of this.brokers) broker.onChange();
  }

  broker(id: number): FakeBroker {
    return present(
      this.brokers.find((broker) => broker.id === id),
      `broker ${id}`,
    );
  }

  /** Lets consumers see what was appended. */
  onAppended(): void {
    for (const broker of this.brokers) broker.onChange();
  }

  async stop(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()));
  }
}
