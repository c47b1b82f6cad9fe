import { pipeline } from "node:stream/promises";
import pg from "pg";
import { from as copyFrom } from "pg-copy-streams";
import {
  NO_POSTGRES,
  POSTGRES_VERSION,
  PostgresServer,
} from "../../test/kit/outside/postgres-server.ts";
import {
  type EventStore,
  FOLDING,
  type KeyedEvent,
  type Order,
  type OrderEvent,
} from "./event-store.ts";

const CONNECTIONS = 64;

const SETTINGS = {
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
  readonly title = `PostgreSQL ${POSTGRES_VERSION}`;
  readonly directory: string;
  readonly #server: PostgresServer;
  #pool: pg.Pool;

  private constructor(server: PostgresServer) {
    this.directory = server.directory;
    this.#server = server;
    this.#pool = poolOf(server);
  }

  /** Resolves with a sentence when the programs are missing. */
  static async start(): Promise<PostgresStore | string> {
    if (POSTGRES_VERSION === undefined) return NO_POSTGRES;
    const store = new PostgresStore(await PostgresServer.start(SETTINGS));
    try {
      await store.#pool.query(TABLE);
    } catch (error) {
      await store[Symbol.asyncDispose]();
      throw error;
    }
    return store;
  }

  get pids(): readonly number[] {
    const { pid } = this.#server;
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
    await this.#pool.end();
    await this.#server.stop("SIGTERM");
    this.#pool = poolOf(this.#server);
    await this.#server.startAgain();
  }

  async indexBytes(): Promise<number> {
    const { rows } = await this.#pool.query<{ size: string }>(
      "SELECT pg_indexes_size('events') AS size",
    );
    return Number(rows[0]?.size);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#pool.ending) await this.#pool.end();
    await this.#server[Symbol.asyncDispose]();
  }
}

function poolOf({ url }: PostgresServer): pg.Pool {
  const pool = new pg.Pool({ connectionString: url, max: CONNECTIONS, idleTimeoutMillis: 0 });
  // A connection that is still closing hears of the server's end. Queries report their own failures.
  return pool.on("error", () => {});
}
