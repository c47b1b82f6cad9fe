import { connect } from "@stratalog/client";
import pg from "pg";
import { z } from "zod";
import { startService } from "./service.ts";
import { stopServer } from "./stop-server.ts";

const env = z
  .object({
    STRATALOG_BROKERS: z.string().default("127.0.0.1:9105,127.0.0.1:9115,127.0.0.1:9125"),
    DATABASE_URL: z.string().default("postgres://postgres:orders@127.0.0.1:5433/postgres"),
    HOST: z.string().default("127.0.0.1"),
    PORT: z.coerce.number().default(8080),
    PAY_WITHIN_MS: z.coerce.number().positive().default(60_000),
  })
  .parse(process.env);

const log = connect({ brokers: env.STRATALOG_BROKERS.split(",") });
const pool = new pg.Pool({ connectionString: env.DATABASE_URL, connectionTimeoutMillis: 5_000 });
const { app, finished } = await startService(log, pool, env.PAY_WITHIN_MS);
const server = app.listen(env.PORT, env.HOST, (error) => {
  if (error) throw error;
  console.log(`listening on port ${env.PORT}`);
});

// Both steps together must fit into the ten seconds after which Docker kills the process.
async function shutDown(): Promise<void> {
  await stopServer(server, 3_000);
  await log.close({ timeoutMs: 5_000 });
}

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void shutDown());

// A rejection ends the process, so that its supervisor starts it again.
await finished;
await pool.end();
