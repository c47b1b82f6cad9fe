import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, json, type Stratalog } from "@stratalog/client";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import {
  type EventStore,
  FOLDING,
  type KeyedEvent,
  type Order,
  type OrderEvent,
  PARTITIONS,
} from "./event-store.ts";
import { untilIdle } from "./process-usage.ts";

export const TOPIC = "orders";
const PIECES_CHECK_MS = 3_000;

/** Three brokers with an indexed topic, and the SDK with its defaults. */
export class StratalogStore implements EventStore {
  readonly title = "Stratalog";
  readonly #cluster: ProcessCluster;
  #client: ReturnType<typeof clientOf>;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
    this.#client = clientOf(cluster);
  }

  static async start(partitions: number = PARTITIONS): Promise<StratalogStore> {
    const cluster = await ProcessCluster.start({ brokers: 3, settings: PRODUCTION_SETTINGS });
    let store: StratalogStore | undefined;
    try {
      store = new StratalogStore(cluster);
      await store.createTopic(TOPIC, { "index.keys": "true" }, partitions);
      return store;
    } catch (error) {
      await (store ?? cluster)[Symbol.asyncDispose]();
      throw error;
    }
  }

  get directory(): string {
    return this.#cluster.directory;
  }

  get pids(): readonly number[] {
    return this.#cluster.brokers.flatMap(({ pid }) => pid ?? []);
  }

  get log(): Stratalog {
    return this.#client.log;
  }

  async createTopic(
    name: string,
    config: Record<string, string>,
    partitions: number = PARTITIONS,
  ): Promise<void> {
    // A topic would otherwise be compressed between two of the measurements.
    await this.log.admin().createTopic({ name, partitions, config, compressionDelayMs: -1 });
  }

  async load(records: readonly KeyedEvent[]): Promise<readonly number[]> {
    const results = await this.#client.producer.sendBatch({ topic: TOPIC, records });
    return results.map(({ offset }) => Number(offset));
  }

  async append({ key, value }: KeyedEvent, revision: number): Promise<number> {
    const expected = revision < 0 ? "none" : revision;
    return Number((await this.#client.stream.append(key, [value], { expected })).revision);
  }

  async read(key: string): Promise<readonly OrderEvent[]> {
    return (await this.#client.stream.read(key)).events;
  }

  async command(key: string, decide: (order: Order) => OrderEvent): Promise<void> {
    await this.#client.orders.update(key, { decide: (order) => [decide(order)] });
  }

  async settle(): Promise<void> {
    await this.#untilPiecesAreBuilt();
    await this.untilIndexed();
  }

  /** Unlike `settle`, this has no pause of several seconds, so a measurement can include it. */
  async untilIndexed(): Promise<void> {
    await eventually("the indexes have all records", async () => {
      return (await this.#gauge("index_backlog_records")) === 0;
    });
    await untilIdle(this.pids);
  }

  async restart(): Promise<void> {
    await this.log.close();
    await Promise.all(this.#cluster.brokers.map((broker) => broker.stop()));
    await this.#cluster.startAll();
    this.#client = clientOf(this.#cluster);
    await this.#untilPiecesAreBuilt();
  }

  async indexBytes(): Promise<number> {
    return (await this.#gauge("index_disk_bytes")) / this.#cluster.brokers.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _cluster = this.#cluster;
    await this.log.close();
  }

  /** Brokers write the piece tables of large batches in the background, after a checkpoint. */
  async #untilPiecesAreBuilt(): Promise<void> {
    for (let [before, sizeBytes] = [-1, 0]; sizeBytes !== before;) {
      await delay(PIECES_CHECK_MS);
      [before, sizeBytes] = [sizeBytes, 0];
      for (const name of await readdir(this.directory, { recursive: true })) {
        if (name.endsWith(".pcs")) sizeBytes += (await stat(join(this.directory, name))).size;
      }
    }
  }

  /** The sum over the brokers. */
  async #gauge(name: string): Promise<number> {
    const line = new RegExp(`^\\w+_${name}(?:\\{.*\\})? (\\S+)$`, "m");
    let sum = 0;
    for (const broker of this.#cluster.brokers) {
      const value = line.exec((await broker.get("/metrics"))?.body ?? "")?.[1];
      if (value === undefined) throw new Error(`broker ${broker.plan.id} does not tell ${name}`);
      sum += Number(value);
    }
    return sum;
  }
}

function clientOf({ addresses }: ProcessCluster) {
  const log = connect({ brokers: addresses });
  const value = json<OrderEvent>();
  return {
    log,
    producer: log.producer({ value }),
    stream: log.stream({ topic: TOPIC, value }),
    orders: log.stream({ topic: TOPIC, value, ...FOLDING }),
  };
}
