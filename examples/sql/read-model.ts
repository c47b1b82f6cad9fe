import { type ConsumedBatch, json, type Stratalog } from "@stratalog/client";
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

/** Adds a batch of payments to the totals, except for those that the totals already include. */
export function applyPayments(db: Database, batch: ConsumedBatch<Uint8Array, Payment>) {
  const records = [...batch];
  return db.transaction(async (query) => {
    // The update changes nothing, but it locks the partition's row until the transaction ends.
    const [stored] = await query<{ next_offset: string | number }>(
      `INSERT INTO customer_totals_offsets AS stored VALUES ($1, 0)
       ON CONFLICT (partition_id) DO UPDATE SET next_offset = stored.next_offset
       RETURNING next_offset`,
      [batch.partition],
    );
    let nextOffset = BigInt(stored?.next_offset ?? 0);
    const sums = new Map<string, number>();
    for (const { offset, value } of records) {
      if (offset < nextOffset) continue;
      nextOffset = offset + 1n;
      if (value !== null) sums.set(value.customer, (sums.get(value.customer) ?? 0) + value.cents);
    }
    await query("UPDATE customer_totals_offsets SET next_offset = $1 WHERE partition_id = $2", [
      nextOffset,
      batch.partition,
    ]);
    // All instances lock customers in the same order, so that they cannot deadlock.
    const customers = [...sums.keys()].sort();
    while (customers.length > 0) {
      const some = customers.splice(0, 1_000); // a statement has a limit on its parameters
      const rows = some.map((_customer, at) => `($${2 * at + 1}, $${2 * at + 2})`);
      await query(
        `INSERT INTO customer_totals AS stored VALUES ${rows.join(", ")}
         ON CONFLICT (customer) DO UPDATE SET cents = stored.cents + excluded.cents`,
        some.flatMap((customer) => [customer, sums.get(customer)]),
      );
    }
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
  for await (const batch of consumer.batches({ max: 500, whole: true })) {
    await applyPayments(db, batch);
  }
}

/** Empties the read model, so that the next run rebuilds it. Stop all of its consumers first. */
export function resetReadModel(db: Database): Promise<void> {
  return db.transaction(async (query) => {
    await query("DELETE FROM customer_totals");
    await query("DELETE FROM customer_totals_offsets");
  });
}
