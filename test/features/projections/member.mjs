// An instance of a projection. On a message, it sends itself that signal in its next transaction.
import process from "node:process";
import { connect, json } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import pg from "pg";

const [connectionString, ...brokers] = process.argv.slice(2);
const ADD = `INSERT INTO balances VALUES ($1, $2, 1) ON CONFLICT (account)
  DO UPDATE SET cents = balances.cents + excluded.cents, events = balances.events + 1`;

const signals = [];
process.on("message", (signal) => signals.push(signal)).on("disconnect", () => process.exit());
const projection = await connect({ brokers, requestTimeoutMs: 300_000 }).project({
  group: "balances",
  topics: ["bank"],
  value: json(),
  store: postgresOffsets(new pg.Pool({ connectionString })),
  // An odd size would cut transfers in half.
  max: 25,
  sessionTimeoutMs: 3_000,
  timeoutMs: 4_000,
  retry: { backoffMs: 20, maxBackoffMs: 500 },
  async apply(records, sql) {
    for (const { value } of records) {
      await sql.query(ADD, [value.account, value.cents]);
      for (const signal of signals.splice(0)) {
        await new Promise((resolve) => void process.send(signal, resolve));
        process.kill(process.pid, signal);
      }
    }
  },
});
await projection.finished;
