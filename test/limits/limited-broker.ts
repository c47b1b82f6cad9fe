import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineTimers, type Time } from "@stratalog/base";
import { DEADLINES, type ManualTime } from "@stratalog/base/testing";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect } from "@stratalog/client";
import { Target } from "../kit/bad-requests/target.ts";
import { MemoryLog } from "../kit/clusters/broker-logs.ts";

/** A topic of two partitions that every limited broker has. */
export const TOPIC = "catalogue";

/** A broker of its own in this process, with small limits, and what strangers open to it. */
export class LimitedBroker implements AsyncDisposable {
  readonly target: Target;
  readonly #stop: () => Promise<void>;

  private constructor(target: Target, stop: () => Promise<void>) {
    this.target = target;
    this.#stop = stop;
  }

  /**
   * Starts with settings under their outside names, and makes the topic. With `portTime`, the
   * client port's timeouts pass only when the test advances that clock.
   */
  static async start(
    settings: Readonly<Record<string, string | number>>,
    portTime?: ManualTime,
  ): Promise<LimitedBroker> {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-limits-"));
    const ports = ["client", "peer", "http"].map((port) => `listeners.${port}.port=0`);
    const own = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
    const fixed = ["node.id=1", `data.dir=${join(directory, "data")}`, "wal.file.bytes=1048576"];
    const config = loadBrokerConfig({ flags: [...fixed, ...ports, ...own] });
    const onFatal = (reason: string): never => {
      throw new Error(reason);
    };
    const logger = new MemoryLog("the limited broker", () => existsSync(directory)).open();
    const environment = nodeEnvironment(config, { logger, onFatal });
    const openClientPort: typeof environment.openClientPort = (options) =>
      environment.openClientPort({ ...options, ...(portTime && { steadyTime: timeOf(portTime) }) });
    const broker = await startBroker({ ...environment, openClientPort }, config);
    await broker.ready;
    const target = new Target(broker.ports, await prepared(`127.0.0.1:${broker.ports.client}`));
    return new LimitedBroker(target, async () => {
      target.release();
      await broker.stop();
      await rm(directory, { recursive: true, force: true });
    });
  }

  /** The value of the metric whose name and labels match a pattern, or 0 if there is none yet. */
  async metric(pattern: string): Promise<number> {
    const page = await fetch(`http://127.0.0.1:${this.target.ports.http}/metrics`);
    return Number(new RegExp(`^stratalog_${pattern} (.*)$`, "m").exec(await page.text())?.[1] ?? 0);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stop();
  }
}

/** Work for the end of a turn still runs by itself, because answers depend on it. */
function timeOf(time: ManualTime): Time {
  return { clock: time, timers: { ...machineTimers, after: (ms, task) => time.after(ms, task) } };
}

/** Makes the topic and waits for its leaders; gives the cluster's id. */
async function prepared(address: string): Promise<string> {
  await using client = connect({ brokers: [address], requestTimeoutMs: DEADLINES.requestMs });
  const admin = client.admin();
  await admin.createTopic({ name: TOPIC, partitions: 2 });
  await admin.listOffsets({ topic: TOPIC, at: "latest" });
  const { clusterId } = await admin.describeCluster();
  return clusterId ?? "";
}
