// A projection of two topics, which counts each order in the city that its customer had then.
import { json, nonNull, type Stratalog } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import type { Pool } from "pg";

export const TABLES = `CREATE TABLE customers (id text PRIMARY KEY, city text);
  CREATE TABLE sales (city text, cents integer)`;
const MOVE = "INSERT INTO customers VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET city = $2";
const SELL = "INSERT INTO sales SELECT city, $2 FROM customers WHERE id = $1";

type Moved = { type: "moved"; customer: string; city: string };
type Ordered = { type: "ordered"; customer: string; cents: number };

export const projectSales = (log: Stratalog, pool: Pool) =>
  log.project({
    group: "sales",
    topics: ["customers", "orders"],
    orderBy: "time",
    value: nonNull(json<Moved | Ordered>()),
    store: postgresOffsets(pool),
    async apply(records, sql) {
      for (const { value } of records) {
        if (value.type === "moved") await sql.query(MOVE, [value.customer, value.city]);
        else await sql.query(SELL, [value.customer, value.cents]);
      }
    },
  });
