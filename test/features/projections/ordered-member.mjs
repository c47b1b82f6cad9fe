// An instance of a projection whose result depends on the order.
import { once } from "node:events";
import { createRequire } from "node:module";
import process from "node:process";
import pg from "pg";

const { url, brokers, orderBy, clone } = JSON.parse(process.argv[2]);
const require = createRequire(`${clone}/examples/package.json`);
const { connect, json } = require("@stratalog/client");
const { postgresOffsets } = require("@stratalog/client/postgres");
const FOLD = "UPDATE fold SET hash = (hash * 31 + $1) % 1000003, count = count + 1";

process.on("disconnect", () => process.exit());
const projection = await connect({ brokers, requestTimeoutMs: 300_000 }).project({
  group: "report",
  topics: ["customers", "orders"],
  ...(orderBy ? { orderBy } : { sessionTimeoutMs: 3_000 }),
  value: json(),
  store: postgresOffsets(new pg.Pool({ connectionString: url })),
  max: 20,
  timeoutMs: 4_000,
  async apply(records, sql) {
    for (const { value } of records) await sql.query(FOLD, [value]);
    // The test decides what becomes of this process while its transaction is open.
    process.send("applying");
    await once(process, "message");
  },
});
await projection.finished;
