import { PGlite } from "@electric-sql/pglite";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, expect, test } from "vitest";
import { testPool } from "../orders/test-pool.ts";
import { projectSales, TABLES } from "./city-report.ts";

const database = await PGlite.create();
const pool = testPool(database);
afterAll(() => pool.end().then(() => database.close()));

const apply = `${import.meta.dirname}/stratalog.yaml`;

test("a sale counts in its customer's city", async () => {
  let time = Date.now();
  await using cluster = await startTestCluster({ apply });
  await using log = cluster.connect({ now: () => ++time });
  await pool.query(TABLES);
  await using _projection = await projectSales(log, pool);

  const send = (topic: string, value: object) => log.producer().send({ topic, key: "ann", value });
  await send("customers", { type: "moved", customer: "ann", city: "Oslo" });
  const written = await send("orders", { type: "ordered", customer: "ann", cents: 5 });

  await log.admin().waitForGroup("sales", { to: written });
  expect((await pool.query("SELECT * FROM sales")).rows).toEqual([{ city: "Oslo", cents: 5 }]);
});

test("the live run and two rebuilds give the same table", async () => {
  let time = Date.now();
  await using cluster = await startTestCluster({ apply });
  await using log = cluster.connect({ now: () => ++time });
  const send = (topic: string, key: string, event: object) =>
    log.producer().send({ topic, key, value: { customer: "ann", ...event } });
  const sales = ["Bern", "Oslo", "Rome"].map((city, cents) => ({ city, cents }));

  for (const run of ["live", "rebuild", "rebuild"]) {
    await pool.query(`DROP TABLE IF EXISTS customers, sales, stratalog_offsets; ${TABLES}`);
    if (run === "rebuild") await log.admin().deleteGroup("sales");
    await using _projection = await projectSales(log, pool);
    for (const { city, cents } of run === "live" ? sales : []) {
      await send("customers", "ann", { type: "moved", city });
      await send("orders", `order-${cents}`, { type: "ordered", cents });
    }
    await log.admin().waitForGroup("sales", { topic: "orders", to: "end" });
    expect((await pool.query("SELECT * FROM sales ORDER BY cents")).rows).toEqual(sales);
  }
});
