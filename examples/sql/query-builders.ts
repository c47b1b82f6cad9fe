// Query builders on the connection that `postgresOffsets` passes to `apply`.
import { drizzle } from "drizzle-orm/node-postgres";
import { Kysely, PostgresDialect } from "kysely";
import type { PoolClient } from "pg";

export const drizzleOn = (sql: PoolClient) => drizzle({ client: sql });

export function kyselyOn<Tables>(sql: PoolClient): Kysely<Tables> {
  // Kysely wants a pool, and must not release this connection.
  const connect = async () => ({ query: sql.query.bind(sql), release() {} });
  const pool = { connect, async end() {}, options: {} };
  return new Kysely({ dialect: new PostgresDialect({ pool }) });
}
