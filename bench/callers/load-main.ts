// The program of a callers' process. Its argument names the servers.
import { randomUUID } from "node:crypto";
import process from "node:process";
import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect as connectToNats } from "@nats-io/transport-node";
import { connect } from "@stratalog/client";
import pg from "pg";
import { serveCalls } from "../load-process.ts";

/** The servers of one side. */
export interface Destination {
  readonly kind: keyof typeof WRITERS;
  readonly address: string;
  readonly partitions: number;
}

/** What the process can be asked. */
export interface Callers {
  /** Resolves with the milliseconds of each call. */
  run(seconds: number, callerCount: number): Promise<number[]>;
}

type Write = (key: string, value: string) => Promise<unknown>;

const VALUE = JSON.stringify({ note: "".padEnd(189, "copper kettle ") });
/** Of one process, however many callers it has. PostgreSQL allows 100 in all by default. */
const CONNECTION_COUNT = 16;
const WRITERS = { stratalog: openTopic, nats: openStreams, postgres: openTable };

async function openTopic(address: string, partitions: number): Promise<Write> {
  const log = connect({ brokers: [address] });
  await log.admin().createTopic({ name: "events", partitions, ifNotExists: true });
  const producer = log.producer();
  return (key, value) => producer.send({ topic: "events", key, value });
}

/** A stream stands for a partition, and is reached at its leader, which is named after its port. */
async function openStreams(address: string, partitions: number): Promise<Write> {
  const { streams } = await jetstreamManager(await connectToNats({ servers: address }));
  const clients = new Map<string, ReturnType<typeof jetstream>>();
  const writes: Write[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    const name = `events-${partition}`;
    const { cluster } = await streams.add({ name, num_replicas: 3 });
    const servers = `127.0.0.1:${cluster?.leader?.slice(1)}`;
    const client = clients.get(servers) ?? jetstream(await connectToNats({ servers }));
    clients.set(servers, client);
    writes.push((_key, value) => client.publish(name, value));
  }
  return (key, value) => (writes[Number.parseInt(key, 16) % partitions] as Write)(key, value);
}

async function openTable(connectionString: string): Promise<Write> {
  const pool = new pg.Pool({ connectionString, max: CONNECTION_COUNT });
  await pool.query(
    "CREATE TABLE IF NOT EXISTS events (id bigserial PRIMARY KEY, key text, value jsonb)",
  );
  const text = "INSERT INTO events (key, value) VALUES ($1, $2)";
  return (key, value) => pool.query({ name: "insert", text, values: [key, value] });
}

const destination = JSON.parse(process.argv[2] ?? "") as Destination;
const write = await WRITERS[destination.kind](destination.address, destination.partitions);

serveCalls({
  async run(seconds, callerCount) {
    const timesMs: number[] = [];
    const untilMs = performance.now() + seconds * 1_000;
    const call = async (): Promise<void> => {
      for (let startMs = performance.now(); startMs < untilMs; startMs = performance.now()) {
        await write(randomUUID(), VALUE);
        timesMs.push(performance.now() - startMs);
      }
    };
    await Promise.all(Array.from({ length: callerCount }, call));
    return timesMs;
  },
} satisfies Callers);
