import { type ChildProcess, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { freePorts } from "../../test/kit/clusters/free-ports.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { spawnServer } from "../../test/kit/clusters/server-process.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { createWorkQueue } from "./clients/nats.ts";
import { QUEUE, type Target } from "./queue-client.ts";

/** The servers of one side, with an empty queue. They go with their files. */
export interface Servers extends AsyncDisposable {
  /** The heading of their column. */
  readonly title: string;
  readonly target: Target;
  readonly processes: readonly { readonly pid?: number | undefined }[];
}

const LOOPBACK = "127.0.0.1";

const SIDES = {
  stratalog: startStratalog,
  "bullmq-always": () => startRedis("always"),
  "bullmq-everysec": () => startRedis("everysec"),
  nats: startNats,
};
type SideName = keyof typeof SIDES;
export const SIDE_NAMES = Object.keys(SIDES) as readonly SideName[];

/** Starts a side's servers, or prints why it is skipped. Only Stratalog has partitions. */
export async function startSide(name: SideName, partitions: number): Promise<Servers | undefined> {
  const started = await SIDES[name](partitions);
  if (typeof started !== "string") return started;
  console.log(`${name} is skipped: ${started}`);
  return undefined;
}

async function startStratalog(partitions: number): Promise<Servers> {
  const cluster = await ProcessCluster.start({ brokers: 3, settings: PRODUCTION_SETTINGS });
  return await prepared(cluster, async () => {
    await using client = connect({ brokers: cluster.addresses });
    await client.admin().createQueue({ name: QUEUE, partitions, replicationFactor: 3 });
    const ports = cluster.brokers.map(({ plan }) => plan.clientPort);
    return { title: "Stratalog", target: { kind: "stratalog", ports }, processes: cluster.brokers };
  });
}

/** Resolves with a sentence when the program is missing. */
async function startRedis(appendfsync: "always" | "everysec"): Promise<Servers | string> {
  const version = versionOf("redis-server");
  if (version === undefined) return missing("redis-server", "Debian's or conda-forge's");
  const ports = await freePorts(1);
  const group = await ServerGroup.create();
  return await prepared(group, async () => {
    const files = ["--dir", group.directory, "--save", "", "--appendonly", "yes"];
    const listener = ["--bind", LOOPBACK, "--port", String(ports[0])];
    await group.start(
      "redis-server",
      [...listener, ...files, "--appendfsync", appendfsync],
      ports[0],
    );
    const title = `BullMQ, Redis ${version} ${appendfsync}`;
    return { title, target: { kind: "bullmq", ports }, processes: group.processes };
  });
}

/** Resolves with a sentence when the program is missing. */
async function startNats(): Promise<Servers | string> {
  const version = versionOf("nats-server");
  if (version === undefined) return missing("nats-server", "Debian's");
  const [ports, peerPorts] = [await freePorts(3), await freePorts(3)];
  const routes = peerPorts.map((port) => `nats://${LOOPBACK}:${port}`);
  const group = await ServerGroup.create();
  return await prepared(group, async () => {
    for (const [at, port] of ports.entries()) {
      const own = ["--name", `n${port}`, "--addr", LOOPBACK, "--port", String(port)];
      const files = ["--jetstream", "--store_dir", join(group.directory, String(port))];
      const peers = ["--cluster_name", "bench", "--cluster", routes[at] ?? ""];
      await group.start(
        "nats-server",
        [...own, ...files, ...peers, "--routes", routes.join()],
        port,
      );
    }
    // A client of another server would pay for a further hop.
    const leader = await createWorkQueue(ports[0]);
    const target = { kind: "nats", ports: ports.filter((port) => leader === `n${port}`) } as const;
    return { title: `NATS ${version}`, target, processes: group.processes };
  });
}

/** Stops the servers when their preparation fails. */
async function prepared(
  running: AsyncDisposable,
  prepare: () => Promise<Omit<Servers, keyof AsyncDisposable>>,
): Promise<Servers> {
  const stop = (): PromiseLike<void> => running[Symbol.asyncDispose]();
  try {
    return { ...(await prepare()), [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function versionOf(program: string): string | undefined {
  const { error, stdout } = spawnSync(program, ["--version"], { encoding: "utf8" });
  return error === undefined ? /\d+\.\d+\.\d+/.exec(stdout)?.[0] : undefined;
}

function missing(program: string, whose: string): string {
  return `${program} is not on the PATH; install ${whose} package of that name`;
}

/** Processes of another product, and the directory of their files. */
class ServerGroup implements AsyncDisposable {
  readonly directory: string;
  readonly processes: ChildProcess[] = [];
  readonly #ends: Promise<unknown>[] = [];

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(): Promise<ServerGroup> {
    return new ServerGroup(await mkdtemp(join(tmpdir(), "stratalog-peer-")));
  }

  /** Resolves when the process listens on its port. */
  async start(program: string, args: readonly string[], port = 0): Promise<void> {
    const logPath = join(this.directory, `${port}.log`);
    const child = spawnServer(program, args, { name: program, logPath });
    this.processes.push(child);
    this.#ends.push(once(child, "exit"));
    await eventually(`${program} listens`, async () => {
      const socket = createConnection(port, LOOPBACK);
      const opened = await once(socket, "connect").catch(() => undefined);
      socket.destroy();
      return opened !== undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.processes) child.kill("SIGKILL");
    await Promise.all(this.#ends);
    // A child of Redis may still be rewriting its file.
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
