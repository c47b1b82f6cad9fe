import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import kafkajs, { type Kafka } from "kafkajs";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { CpuMeter } from "../process-cpu.ts";

type Client = ReturnType<typeof connect>;

/** What one step has cost at one size. */
export interface StepCost {
  readonly name: string;
  readonly seconds: number;
  /** The CPU time of all running brokers together. */
  readonly cpuSeconds: number;
  /** The longest stall of a broker's event loop, in CPU time. */
  readonly stallMs: number;
  /** The step's own figure, with its unit. */
  readonly result: string | undefined;
}

/** One row at one size: three new brokers, their clients, and the costs of the steps so far. */
export class Trial implements AsyncDisposable {
  readonly cluster: ProcessCluster;
  readonly costs: StepCost[] = [];
  readonly #clients: Client[] = [];

  private constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
  }

  /** Plans the brokers. A row starts them itself, so that it can change their settings first. */
  static async create(): Promise<Trial> {
    const settings = PRODUCTION_SETTINGS;
    const cluster = await ProcessCluster.create({ brokers: 3, settings, servesKafka: true });
    for (const broker of cluster.brokers) {
      broker.program = join(import.meta.dirname, "watched-strata.cjs");
    }
    return new Trial(cluster);
  }

  /** A client with connections of its own, which ends with the trial. */
  connect(brokers: readonly string[] = this.cluster.addresses): Client {
    // Hundreds of clients would each warn of a killed broker. They also share one event loop, which
    // can be busy for longer than the first contact waits by default.
    const client = connect({ brokers, logger: silentLogger, requestTimeoutMs: 30_000 });
    this.#clients.push(client);
    return client;
  }

  kafka(): Kafka {
    const { Kafka, logLevel } = kafkajs;
    // All clients share one event loop, which can be busy for longer than the default of a second.
    const connectionTimeout = 30_000;
    const brokers = this.cluster.kafkaAddresses;
    return new Kafka({ brokers, connectionTimeout, logLevel: logLevel.NOTHING });
  }

  /** Measures `work`. If it resolves with a string, that is the step's own figure. */
  async step(name: string, work: () => Promise<unknown>): Promise<void> {
    const { brokers } = this.cluster;
    const meter = new CpuMeter(brokers);
    const stalls = await Promise.all(brokers.map(watchStalls));
    const [before, startMs] = [await meter.read(), performance.now()];
    const result = await work();
    const cost = {
      name,
      seconds: (performance.now() - startMs) / 1000,
      cpuSeconds: CpuMeter.between(before, await meter.read()).brokersSeconds,
      stallMs: Math.max(...(await Promise.all(stalls.map((longest) => longest())))),
      result: typeof result === "string" ? result : undefined,
    };
    process.stderr.write(`${JSON.stringify(cost)}\n`);
    this.costs.push(cost);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#clients.map((client) => client.close({ timeoutMs: 1_000 })));
    await this.cluster[Symbol.asyncDispose]();
  }
}

/** Returns a function that gives the longest stall which the broker has logged since this call. */
async function watchStalls({ logPath }: BrokerProcess): Promise<() => Promise<number>> {
  const { size } = await stat(logPath);
  return async () => {
    const lines = (await readFile(logPath)).toString("utf8", size).matchAll(/\{"stallMs":(\d+)/g);
    return Math.max(0, ...Array.from(lines, ([, stallMs]) => Number(stallMs)));
  };
}

/** The results of `make` for the numbers from 0 to `count` - 1. */
export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
