import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chown, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import pg from "pg";
import { from as copyFrom } from "pg-copy-streams";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { freePorts } from "../../test/kit/clusters/free-ports.ts";
import {
  type EventStore,
  FOLDING,
  type KeyedEvent,
  type Order,
  type OrderEvent,
} from "./event-store.ts";

const LOOPBACK = "127.0.0.1";
const USER = "bench";
const CONNECTIONS = 64;
/** The server refuses to run as root, so root starts it as an unprivileged user. */
const OWNER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

const SETTINGS = {
  listen_addresses: LOOPBACK,
  unix_socket_directories: "",
  synchronous_commit: "on",
  // With the defaults the index does not fit, and a load is mostly checkpoints.
  shared_buffers: "1GB",
  max_wal_size: "8GB",
};

const TABLE = `CREATE TABLE events (
  stream text, version integer, data jsonb NOT NULL, PRIMARY KEY (stream, version))`;
const APPEND = { name: "append", text: "INSERT INTO events VALUES ($1, $2, $3)" };
const READ = { name: "read", text: "SELECT data FROM events WHERE stream = $1 ORDER BY version" };

/** One server without a replica. A second writer of a version fails at the table's key. */
export class PostgresStore implements EventStore {
  readonly title: string;
  readonly directory: string;
  readonly #port: number;
  #server: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | undefined;
  #pool: pg.Pool;

  private constructor(version: string, directory: string, port: number) {
    this.title = `PostgreSQL ${version}`;
    this.directory = directory;
    this.#port = port;
    this.#pool = poolOf(port);
  }

  /** Resolves with a sentence when the programs are missing. */
  static async start(): Promise<PostgresStore | string> {
    const [version, initdbVersion] = ["postgres", "initdb"].map(versionOf);
    if (version === undefined || initdbVersion === undefined) {
      return "postgres and initdb are not on the PATH; Debian has them in /usr/lib/postgresql/*/bin";
    }
    const [port = 0] = await freePorts(1);
    const directory = await mkdtemp(join(tmpdir(), "stratalog-peer-"));
    const store = new PostgresStore(version, directory, port);
    try {
      if (OWNER !== undefined) await chown(directory, OWNER.uid, OWNER.gid);
      const args = ["-D", directory, "-U", USER, "--auth=trust", "--locale=C", "--encoding=UTF8"];
      await promisify(execFile)("initdb", args, { ...OWNER, cwd: directory });
      await store.#startServer();
      await store.#pool.query(TABLE);
    } catch (error) {
      await store[Symbol.asyncDispose]();
      throw error;
    }
    return store;
  }

  get pids(): readonly number[] {
    const pid = this.#server?.child.pid;
    return pid === undefined ? [] : [pid];
  }

  async load(events: readonly KeyedEvent[]): Promise<readonly number[]> {
    const rows = events.map(({ key, value }) => {
      return `${key}\t${value.version}\t${JSON.stringify(value)}\n`;
    });
    const client = await this.#pool.connect();
    try {
      await pipeline([rows.join("")], client.query(copyFrom("COPY events FROM STDIN")));
    } finally {
      client.release();
    }
    return events.map(({ value }) => value.version);
  }

  async append({ key, value }: KeyedEvent, expected: number): Promise<number> {
    await this.#pool.query({ ...APPEND, values: [key, expected + 1, value] });
    return expected + 1;
  }

  async read(key: string): Promise<readonly OrderEvent[]> {
    const { rows } = await this.#pool.query<{ data: OrderEvent }>({ ...READ, values: [key] });
    return rows.map(({ data }) => data);
  }

  async command(key: string, decide: (order: Order) => OrderEvent): Promise<void> {
    let order = FOLDING.initial();
    for (const event of await this.read(key)) order = FOLDING.fold(order, event);
    await this.append({ key, value: decide(order) }, order.count - 1);
  }

  /** Otherwise the server would vacuum during a later phase. */
  async settle(): Promise<void> {
    await this.#pool.query("VACUUM ANALYZE events");
  }

  async restart(): Promise<void> {
    await this.#stopServer("SIGTERM");
    this.#pool = poolOf(this.#port);
    await this.#startServer();
  }

  async indexBytes(): Promise<number> {
    const { rows } = await this.#pool.query<{ size: string }>(
      "SELECT pg_indexes_size('events') AS size",
    );
    return Number(rows[0]?.size);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopServer("SIGQUIT");
    await rm(this.directory, { recursive: true, force: true });
  }

  async #startServer(): Promise<void> {
    const settings = Object.entries({ ...SETTINGS, port: this.#port });
    const args = ["-D", this.directory, ...settings.map(([name, value]) => `--${name}=${value}`)];
    const child = spawn("postgres", args, { ...OWNER, cwd: this.directory, stdio: "ignore" });
    this.#server = { child, ended: once(child, "exit") };
    await eventually("postgres answers", async () => {
      if (child.exitCode !== null) throw new Error(`postgres ${args.join(" ")} has failed`);
      return (await this.#pool.query("SELECT 1").catch(() => undefined)) !== undefined;
    });
  }

  /** SIGTERM ends with a checkpoint, and SIGQUIT at once. */
  async #stopServer(signal: "SIGTERM" | "SIGQUIT"): Promise<void> {
    if (!this.#pool.ending) await this.#pool.end();
    this.#server?.child.kill(signal);
    await this.#server?.ended;
  }
}

function poolOf(port: number): pg.Pool {
  const server = { host: LOOPBACK, port, user: USER, database: "postgres" };
  const pool = new pg.Pool({ ...server, max: CONNECTIONS, idleTimeoutMillis: 0 });
  // A connection that is still closing hears of the server's end. Queries report their own failures.
  return pool.on("error", () => {});
}

function versionOf(program: string): string | undefined {
  const { error, stdout } = spawnSync(program, ["--version"], { encoding: "utf8" });
  return error === undefined ? /\d+\.\d+/.exec(stdout)?.[0] : undefined;
}
