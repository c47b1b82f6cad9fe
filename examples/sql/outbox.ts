import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import type { Producer, Stratalog } from "@stratalog/client";
import type { Database, Query } from "./database.ts";

interface OutboxRow {
  readonly seq: string | number;
  readonly message_id: string;
  readonly topic: string;
  readonly key: string;
  readonly value: string;
}

/** Creates the tables and the topic. */
export async function setUpOutbox(log: Stratalog, db: Database): Promise<void> {
  await db.query(`CREATE TABLE IF NOT EXISTS sales (id text PRIMARY KEY, cents integer NOT NULL)`);
  await db.query(`CREATE TABLE IF NOT EXISTS outbox (
    seq bigserial PRIMARY KEY,
    message_id text NOT NULL,
    topic text NOT NULL,
    key text NOT NULL,
    value text NOT NULL)`);
  const deduplication = { windowMs: 3 * 86_400_000 };
  await log.admin().createTopic({ name: "sales", deduplication, ifNotExists: true });
}

/** Stores an order and its event. The database commits both or neither. */
export function placeOrder(db: Database, id: string, cents: number): Promise<void> {
  return db.transaction(async (query) => {
    await query("INSERT INTO sales (id, cents) VALUES ($1, $2)", [id, cents]);
    await addToOutbox(query, { topic: "sales", key: id, value: { type: "placed", cents } });
  });
}

/** Adds an event to the outbox. Call it inside the transaction that changes your data. */
export async function addToOutbox(
  query: Query,
  event: { readonly topic: string; readonly key: string; readonly value: object },
): Promise<void> {
  const row = [randomUUID(), event.topic, event.key, JSON.stringify(event.value)];
  await query("INSERT INTO outbox (message_id, topic, key, value) VALUES ($1, $2, $3, $4)", row);
}

/** Moves the oldest rows of the outbox to the log, and returns how many it found. */
export async function relayOnce(producer: Producer, db: Database): Promise<number> {
  const rows = await db.query<OutboxRow>("SELECT * FROM outbox ORDER BY seq LIMIT 500");
  const relay = async ({ seq, message_id: id, topic, key, value }: OutboxRow): Promise<void> => {
    await producer.send({ topic, key, value, id });
    await db.query("DELETE FROM outbox WHERE seq = $1", [seq]);
  };

  // Different keys are sent concurrently. A row waits until the previous row of its key is stored.
  const lastOfKey = new Map<string, Promise<void>>();
  for (const row of rows) {
    const previous = lastOfKey.get(row.key) ?? Promise.resolve();
    const sent = previous.then(() => relay(row));
    lastOfKey.set(row.key, sent);
  }
  for (const result of await Promise.allSettled(lastOfKey.values())) {
    if (result.status === "rejected") throw result.reason;
  }
  return rows.length;
}

/** Relays rows until `signal` aborts. A row that fails stays in the outbox and is tried again. */
export async function runRelay(
  log: Stratalog,
  db: Database,
  options: { readonly signal: AbortSignal; readonly onError: (error: unknown) => void },
): Promise<void> {
  await using producer = log.producer();
  while (!options.signal.aborted) {
    try {
      if ((await relayOnce(producer, db)) === 0) await setTimeout(100);
    } catch (error) {
      options.onError(error);
      await setTimeout(1_000);
    }
  }
}
