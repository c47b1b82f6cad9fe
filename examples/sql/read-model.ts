import { type ConsumedRecord, json, type Stratalog } from "@stratalog/client";
import type { Database } from "./database.ts";

/** The value of a record in the topic "payments". */
export interface Payment {
  readonly customer: string;
  readonly cents: number;
}

/** Creates the read model's table, and the table that says how far it has read. */
export async function createTables(db: Database): Promise<void> {
  await db.query(`CREATE TABLE IF NOT EXISTS customer_totals (
    customer text PRIMARY KEY,
    cents bigint NOT NULL)`);
  await db.query(`CREATE TABLE IF NOT EXISTS customer_totals_offsets (
    partition_id integer PRIMARY KEY,
    next_offset bigint NOT NULL)`);
}

/** Adds a payment to its customer's total, unless the total already includes it. */
export function applyPayment(db: Database, record: ConsumedRecord<Uint8Array, Payment>) {
  return db.transaction(async (query) => {
    // This statement only moves the offset forward. It returns no row for a record seen before.
    const advanced = await query(
      `INSERT INTO customer_totals_offsets AS stored VALUES ($1, $2)
       ON CONFLICT (partition_id) DO UPDATE SET next_offset = excluded.next_offset
       WHERE stored.next_offset < excluded.next_offset
       RETURNING next_offset`,
      [record.partition, record.offset + 1n],
    );
    if (advanced.length === 0 || record.value === null) return;
    await query(
      `INSERT INTO customer_totals AS stored VALUES ($1, $2)
       ON CONFLICT (customer) DO UPDATE SET cents = stored.cents + excluded.cents`,
      [record.value.customer, record.value.cents],
    );
  });
}

/** Updates the read model until the client is closed. Run it in any number of processes. */
export async function runReadModel(log: Stratalog, db: Database): Promise<void> {
  await using consumer = log.consumer({
    group: "customer-totals",
    topics: ["payments"],
    value: json<Payment>(),
    from: "earliest",
  });
  consumer.on("assigned", async (partitions) => {
    const oldest = await log.admin().listOffsets({ topic: "payments", at: "earliest" });
    for (const { topic, partition } of partitions) {
      const [stored] = await db.query<{ next_offset: string | number }>(
        "SELECT next_offset FROM customer_totals_offsets WHERE partition_id = $1",
        [partition],
      );
      const offset = BigInt(stored?.next_offset ?? 0);
      if (oldest.some((each) => each.partition === partition && each.offset > offset)) {
        throw new Error(`records of partition ${partition} were deleted before they were counted`);
      }
      consumer.seek({ topic, partition, offset });
    }
  });
  await consumer.run({
    concurrency: 8,
    orderBy: "partition",
    handler: (record) => applyPayment(db, record),
  });
}

/** Empties the read model, so that the next run rebuilds it. Stop all of its consumers first. */
export function resetReadModel(db: Database): Promise<void> {
  return db.transaction(async (query) => {
    await query("DELETE FROM customer_totals");
    await query("DELETE FROM customer_totals_offsets");
  });
}
