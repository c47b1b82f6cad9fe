import { link, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { CodedError, decodeJson, SUBCODE, type Shape, shape, type Shaped } from "@stratalog/base";

// A shape is a schema: it validates decoded JSON and gives it a type.
const port = shape.integer(1, 65_535);
const brokerPlan = shape.object({
  id: shape.integer(1, 65_535),
  clientPort: port,
  /** Absent in the directories of the first release. */
  kafkaPort: shape.optional(port),
  peerPort: port,
  httpPort: port,
});
const clusterPlan = shape.object({
  version: shape.integer(1, 1),
  brokers: shape.list(brokerPlan),
  /** Decommissioned brokers, whose numbers stay taken. */
  removedIds: shape.optional(shape.list(shape.integer(1, 65_535))),
  /** Where the HTTP gateway of the last start listens, if it had one. */
  gateway: shape.optional(shape.object({ host: shape.text, port })),
});
const brokerRun = shape.object({ id: shape.integer(1, 65_535), pid: shape.integer(1) });
const clusterRun = shape.object({
  version: shape.integer(1, 1),
  supervisorPid: shape.integer(1),
  brokers: shape.list(brokerRun),
});

/** Number and ports of one broker on loopback. */
export type BrokerPlan = Shaped<typeof brokerPlan>;
/** The brokers of a data directory. Ports change only when another program has taken them. */
export type ClusterPlan = Shaped<typeof clusterPlan>;
/** Process ids of the running cluster: its supervisor (`strata dev`) and its brokers. */
export type ClusterRun = Shaped<typeof clusterRun>;

/** Address on which the supervisor's brokers listen. */
export const LOOPBACK = "127.0.0.1";

/** The address of a cluster's HTTP gateway; undefined when it has none. */
export function gatewayUrlOf({ gateway }: ClusterPlan): string | undefined {
  if (gateway === undefined) return undefined;
  const { host } = gateway;
  return `http://${host.includes(":") ? `[${host}]` : host}:${gateway.port}`;
}

/** The files of a `strata dev` cluster, all in one directory. */
export class DevDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
  }

  /** The file with the `ClusterPlan`. */
  get planPath(): string {
    return join(this.path, "cluster.json");
  }

  /** The file with the `ClusterRun`. It also locks the directory against a second supervisor. */
  get runPath(): string {
    return join(this.path, "run.json");
  }

  dataPath(id: number): string {
    return join(this.path, `broker-${id}`);
  }

  configPath(id: number): string {
    return join(this.path, `broker-${id}.yaml`);
  }

  logPath(id: number): string {
    return join(this.path, `broker-${id}.log`);
  }

  get gatewayLogPath(): string {
    return join(this.path, "http-gateway.log");
  }

  /** Makes the directory. Errors: DIRECTORY_UNUSABLE. */
  async create(): Promise<void> {
    try {
      await makeDirectory(this.path);
    } catch (error) {
      throw this.#unusable(error);
    }
  }

  readPlan(): Promise<ClusterPlan | undefined> {
    return this.#read(this.planPath, clusterPlan);
  }

  writePlan(plan: ClusterPlan): Promise<void> {
    return this.#write(this.planPath, plan);
  }

  readRun(): Promise<ClusterRun | undefined> {
    return this.#read(this.runPath, clusterRun);
  }

  writeRun(run: ClusterRun): Promise<void> {
    return this.#write(this.runPath, run);
  }

  /** Creates the run file atomically; resolves to false when it exists. */
  async createRun(run: ClusterRun): Promise<boolean> {
    const draft = `${this.runPath}.${process.pid}`;
    try {
      await writeFile(draft, `${JSON.stringify(run)}\n`);
      // Unlike `rename`, `link` fails when the target exists.
      await link(draft, this.runPath);
      return true;
    } catch (error) {
      if (hasErrno(error, "EEXIST")) return false;
      throw this.#unusable(error);
    } finally {
      await rm(draft, { force: true });
    }
  }

  async removeRun(): Promise<void> {
    await rm(this.runPath, { force: true });
  }

  /** The file by which a process announces that it is about to remove a stale run file. */
  takeoverPath(pid: number): string {
    return join(this.path, `takeover-${pid}`);
  }

  /** Announces this process's takeover; resolves to the other processes that have announced one. */
  async announceTakeover(): Promise<readonly number[]> {
    try {
      await writeFile(this.takeoverPath(process.pid), "");
      const names = await readdir(this.path);
      const pids = names.flatMap((name) => /^takeover-(\d+)$/.exec(name)?.[1] ?? []).map(Number);
      return pids.filter((pid) => pid !== process.pid);
    } catch (error) {
      throw this.#unusable(error);
    }
  }

  async endTakeover(): Promise<void> {
    await rm(this.takeoverPath(process.pid), { force: true });
  }

  async #read<T>(path: string, of: Shape<T>): Promise<T | undefined> {
    let bytes: Uint8Array;
    try {
      bytes = await readFile(path);
    } catch (error) {
      if (hasErrno(error, "ENOENT")) return undefined;
      throw this.#unusable(error);
    }
    const decoded = decodeJson(bytes, of);
    if (decoded.ok) return decoded.value;
    throw new CodedError("DIRECTORY_UNUSABLE", `${path} is damaged: ${decoded.reason}; remove it`);
  }

  /** Replaces a file atomically. */
  async #write(path: string, value: ClusterPlan | ClusterRun): Promise<void> {
    try {
      await writeFile(`${path}.new`, `${JSON.stringify(value, undefined, 2)}\n`);
      await rename(`${path}.new`, path);
    } catch (error) {
      throw this.#unusable(error);
    }
  }

  #unusable(error: unknown): CodedError {
    const reason = error instanceof Error ? error.message : String(error);
    return new CodedError(
      "DIRECTORY_UNUSABLE",
      `the data directory ${this.path} cannot be used: ${reason}; choose another with --data`,
      { details: { subcode: SUBCODE.directoryRefused }, cause: error },
    );
  }
}

/** Whether an error has this system code, such as ENOENT. */
export function hasErrno(error: unknown, errno: string): boolean {
  return error instanceof Error && "code" in error && error.code === errno;
}

/**
 * Creates a directory and its parents one by one: the recursive `mkdir` of Node 26.10 never returns on
 * a file system that always answers ENOENT, as /proc does.
 */
async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path);
  } catch (error) {
    if (hasErrno(error, "EEXIST")) return;
    if (!hasErrno(error, "ENOENT") || dirname(path) === path) throw error;
    await makeDirectory(dirname(path));
    await mkdir(path);
  }
}
