// The read model: one row in PostgreSQL for each order.
import { type Projection, type Stratalog, string } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import type { Pool } from "pg";
import { orderEvent } from "./orders.ts";

export const TABLE_GROUP = "order-table";

// The lock lets several instances start together.
const CREATE = `SELECT pg_advisory_xact_lock(hashtext('orders'));
  CREATE TABLE IF NOT EXISTS orders (
    id uuid PRIMARY KEY, email text NOT NULL, item text NOT NULL, quantity integer NOT NULL,
    placed_at timestamptz NOT NULL, status text NOT NULL);
  CREATE INDEX IF NOT EXISTS orders_by_email ON orders (email, placed_at)`;

export async function projectOrders(log: Stratalog, pool: Pool): Promise<Projection> {
  await pool.query(CREATE);
  return await log.project({
    group: TABLE_GROUP,
    topics: ["orders"],
    key: string,
    value: orderEvent,
    store: postgresOffsets(pool),
    apply: async (records, sql) => {
      for (const { key, value: event, timestamp } of records) {
        if (event === null) {
          await sql.query("DELETE FROM orders WHERE id = $1", [key]);
        } else if (event.type === "placed") {
          const row = [key, event.email, event.item, event.quantity, new Date(timestamp)];
          await sql.query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", row);
        } else if (event.type !== "unknown") {
          await sql.query("UPDATE orders SET status = $2 WHERE id = $1", [key, event.type]);
        }
      }
    },
  });
}

/** Returns a customer's newest orders. */
export async function ordersOf(pool: Pool, email: string): Promise<unknown[]> {
  const { rows } = await pool.query(
    `SELECT id, item, quantity, status FROM orders
     WHERE email = $1 ORDER BY placed_at DESC LIMIT 100`,
    [email],
  );
  return rows;
}
