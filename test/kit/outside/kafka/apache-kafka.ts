import { type ChildProcess, execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { freePorts } from "../../clusters/free-ports.ts";
import { lastLinesOf, spawnServer } from "../../clusters/server-process.ts";

const CLUSTER_ID = "c3RyYXRhbG9nLXRvb2xzMQ";
/** Flags for a JVM that runs for minutes at most. */
export const QUICK_START_JVM = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

interface ApacheKafkaOptions {
  /** Default: 1. Each broker is also a controller. */
  readonly brokers?: 1 | 3;
  /** Default: flags for a quick start, which cost speed later. */
  readonly jvmFlags?: readonly string[];
  /** More listeners of a single broker, named by their protocol: `SSL://127.0.0.1:9093`. */
  readonly listeners?: readonly string[];
  readonly settings?: Readonly<Record<string, string | number>>;
}

/** Brokers of Apache Kafka on loopback, in a directory that goes with them. */
export class ApacheKafka implements AsyncDisposable {
  readonly bootstrap: string;
  readonly brokers: readonly ChildProcess[];
  readonly #directory: string;

  private constructor(bootstrap: string, directory: string, brokers: readonly ChildProcess[]) {
    this.bootstrap = bootstrap;
    this.brokers = brokers;
    this.#directory = directory;
  }

  /** Starts the brokers from a folder of jars, and waits until they listen. */
  static async start(jars: string, options: ApacheKafkaOptions = {}): Promise<ApacheKafka> {
    const { brokers: count = 1, jvmFlags = QUICK_START_JVM } = options;
    const directory = await mkdtemp(join(tmpdir(), "apache-kafka-"));
    const ports = await freePorts(2 * count);
    const [clientPorts, controllerPorts] = [ports.slice(0, count), ports.slice(count)];
    const voters = controllerPorts.map((port, at) => `${at + 1}@127.0.0.1:${port}`);
    const classPath = ["-cp", join(jars, "*")];
    const logPathOf = (at: number): string => join(directory, `broker-${at + 1}.log`);
    const brokers = clientPorts.map(async (port, at) => {
      const config = join(directory, `broker-${at + 1}.properties`);
      const lines = Object.entries({
        "process.roles": "broker,controller",
        "node.id": at + 1,
        "controller.quorum.voters": voters.join(","),
        "controller.listener.names": "CONTROLLER",
        listeners: [
          `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPorts[at]}`,
          ...(options.listeners ?? []),
        ].join(","),
        "listener.security.protocol.map":
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL",
        "log.dirs": join(directory, `broker-${at + 1}`),
        "offsets.topic.replication.factor": count,
        "transaction.state.log.replication.factor": count,
        "transaction.state.log.min.isr": Math.min(count, 2),
        ...options.settings,
      }).map(([name, value]) => `${name}=${value}\n`);
      await writeFile(config, lines.join(""));
      const format = ["kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", config];
      await promisify(execFile)("java", [...QUICK_START_JVM, ...classPath, ...format]);
      return spawnServer("java", [...jvmFlags, ...classPath, "kafka.Kafka", config], {
        name: `Kafka's broker ${at + 1}`,
        logPath: logPathOf(at),
      });
    });
    const bootstrap = clientPorts.map((port) => `127.0.0.1:${port}`).join(",");
    const cluster = new ApacheKafka(bootstrap, directory, await Promise.all(brokers));
    const untilMs = performance.now() + DEADLINES.waitMs;
    while ((await Promise.all(clientPorts.map(isListening))).includes(false)) {
      if (performance.now() > untilMs) {
        const logs = clientPorts.map((_, at) => lastLinesOf(logPathOf(at))).join("\n");
        await cluster[Symbol.asyncDispose]();
        throw new Error(`Apache Kafka does not start:\n${logs}`);
      }
      await delay(200);
    }
    return cluster;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const killed = this.brokers.filter((broker) => broker.kill("SIGKILL"));
    await Promise.all(killed.map((broker) => once(broker, "exit")));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
