// A real S3 server for tests and programs: SeaweedFS, on loopback alone.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { machineTime } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { S3ObjectStore } from "@stratalog/object-store/adapters";
import { freePorts, LOOPBACK } from "../../../packages/testing/src/free-ports.ts";
import type { Requirement } from "../skips.ts";
import { condaProgram } from "./conda-program.ts";

const BUCKET = "stratalog";
const KEYS = { accessKey: "test-key-id", secretKey: "test-secret-key" };
const PORT_FLAGS = ["s3", "master", "volume", "filer"].flatMap((part) => [
  `${part}.port`,
  `${part}.port.grpc`,
]);

const WEED = condaProgram("seaweedfs", "weed");

/** For `canRun`: what is skipped where SeaweedFS is not installed. */
export function needsS3Server(name: string): Requirement {
  const reason = "no SeaweedFS (`weed`); `node scripts/install-seaweedfs.mjs` installs it";
  return { need: "s3", isMet: WEED !== undefined, name, reason };
}

/** One bucket, and keys that may use it and may create no other. */
export class S3Server implements AsyncDisposable {
  readonly bucket = BUCKET;
  readonly endpoint: string;
  /** For `remote.storage.keys.file`. */
  readonly keysFile: string;
  readonly #directory: string;
  readonly #ports: readonly number[];
  #process: ChildProcess | undefined;

  private constructor(directory: string, ports: readonly number[]) {
    this.endpoint = `http://${LOOPBACK}:${ports[0]}`;
    this.keysFile = join(directory, "keys");
    this.#directory = directory;
    this.#ports = ports;
  }

  /** Resolves when objects can be written, after 20 seconds. Its data is in a new folder of `parent`. */
  static async start(parent = tmpdir()): Promise<S3Server> {
    const directory = await mkdtemp(join(parent, "stratalog-s3-"));
    const server = new S3Server(directory, await freePorts(PORT_FLAGS.length));
    const identity = { name: "test", credentials: [KEYS], actions: ["Read", "Write", "List"] };
    await mkdir(join(directory, "data"));
    await writeFile(join(directory, "s3.json"), JSON.stringify({ identities: [identity] }));
    await writeFile(
      server.keysFile,
      `AWS_ACCESS_KEY_ID=${KEYS.accessKey}\nAWS_SECRET_ACCESS_KEY=${KEYS.secretKey}\n`,
    );
    try {
      await server.restart();
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  /** The settings of a broker that archives under `prefix`, directly or through a proxy. */
  settings(prefix = "archive", endpoint = this.endpoint): Record<string, string> {
    return {
      "remote.storage.url": `s3://${BUCKET}/${prefix}`,
      "remote.storage.endpoint": endpoint,
      "remote.storage.keys.file": this.keysFile,
    };
  }

  /** `kill -9`. SeaweedFS takes more than 20 seconds for a graceful stop. */
  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || hasEnded(child)) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  /** Kills it if it runs, and starts it on the same data and ports. */
  async restart(): Promise<void> {
    await this.kill();
    const logPath = join(this.#directory, "log");
    const log = openSync(logPath, "a");
    const child = spawn(WEED ?? "weed", this.#arguments(), {
      cwd: this.#directory,
      // No variable of this machine may give it keys or a proxy.
      env: { HOME: this.#directory },
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    await once(child, "spawn");
    this.#process = child;
    const killAtExit = (): void => void child.kill("SIGKILL");
    process.once("exit", killAtExit);
    child.once("exit", () => process.off("exit", killAtExit));
    for (const endMs = Date.now() + DEADLINES.waitMs; ; await sleep(200)) {
      const problem = await this.#probe().then(() => undefined, String);
      if (problem === undefined) return;
      if (Date.now() < endMs && !hasEnded(child)) continue;
      const lastLines = (await readFile(logPath, "utf8")).slice(-2000);
      throw new Error(`SeaweedFS did not start: ${problem}\n${lastLines}`);
    }
  }

  /** Kills it and removes its data. */
  async stop(): Promise<void> {
    await this.kill();
    await rm(this.#directory, { recursive: true, force: true });
    // SeaweedFS makes its Unix sockets there, and a kill leaves them.
    for (const port of this.#ports) {
      for (const part of ["s3", "s3-grpc", "filer", "filer-grpc", "master-grpc", "volume-grpc"]) {
        await rm(`/tmp/seaweedfs-${part}-${port}.sock`, { force: true });
      }
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #arguments(): string[] {
    return [
      "server",
      "-dir=data",
      `-ip=${LOOPBACK}`,
      `-ip.bind=${LOOPBACK}`,
      ...PORT_FLAGS.map((flag, index) => `-${flag}=${this.#ports[index]}`),
      "-master.telemetry=false",
      "-master.volumeSizeLimitMB=1024",
      "-volume.max=100",
      "-volume.minFreeSpace=64MiB",
      "-s3",
      "-s3.config=s3.json",
      "-s3.port.iceberg=0",
    ];
  }

  /** Makes the bucket, which is a folder of the filer, and writes to it. */
  async #probe(): Promise<void> {
    const filer = `http://${LOOPBACK}:${this.#ports[PORT_FLAGS.indexOf("filer.port")]}`;
    const signal = AbortSignal.timeout(DEADLINES.waitMs);
    await (await fetch(`${filer}/buckets/${BUCKET}/`, { method: "POST", signal })).text();
    const store = new S3ObjectStore(
      {
        kind: "s3",
        url: `s3://${BUCKET}`,
        bucket: BUCKET,
        prefix: "",
        endpoint: this.endpoint,
        region: "us-east-1",
        isPathStyle: true,
        caFile: undefined,
        keys: { from: "file", path: this.keysFile },
      },
      { ...machineTime, variables: {} },
    );
    try {
      // The first write passes at once. Later ones wait until the master has run for 15 seconds.
      await store.put("probe", [new Uint8Array(4096)], signal);
      await store.get("probe", undefined, signal);
      await store.put("probe", [new Uint8Array(4096)], signal);
      await store.delete("probe", signal);
    } finally {
      await store.close();
    }
  }
}

function hasEnded(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}
