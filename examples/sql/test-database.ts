import { randomUUID } from "node:crypto";
import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import pg from "pg";
import { type Database, postgres, type Query } from "./database.ts";

/** An empty database for one test. Disposing of it drops its tables. */
export type TestDatabase = Database & AsyncDisposable;

/** Opens SQLite in memory, or a new schema on the server that EXAMPLES_POSTGRES_URL names. */
export async function openTestDatabase(): Promise<TestDatabase> {
  const url = process.env["EXAMPLES_POSTGRES_URL"];
  return url === undefined ? openSqlite() : await openPostgres(url);
}

async function openPostgres(connectionString: string): Promise<TestDatabase> {
  const schema = `example_${randomUUID().replaceAll("-", "")}`;
  const pool = new pg.Pool({ connectionString, options: `-c search_path=${schema}` });
  await pool.query(`CREATE SCHEMA ${schema}`);
  return {
    ...postgres(pool),
    async [Symbol.asyncDispose]() {
      await pool.query(`DROP SCHEMA ${schema} CASCADE`);
      await pool.end();
    },
  };
}

function openSqlite(): TestDatabase {
  const connection = new DatabaseSync(":memory:");
  const query: Query = async <Row>(sql: string, parameters: readonly unknown[] = []) => {
    const translated = sql
      .replaceAll(/\$(\d+)/g, "?$1")
      .replace("bigserial PRIMARY KEY", "integer PRIMARY KEY AUTOINCREMENT");
    const rows = connection.prepare(translated).all(...(parameters as SQLInputValue[]));
    return rows.map((row) => ({ ...row }) as Row);
  };
  // There is only one connection, so each transaction or single statement waits for the last.
  let last: Promise<unknown> = Promise.resolve();
  const afterLast = <Result>(work: () => Promise<Result>): Promise<Result> => {
    const result = last.then(work);
    last = result.catch(() => {}); // The caller gets the error through `result`.
    return result;
  };
  return {
    query: (sql, parameters) => afterLast(() => query(sql, parameters)),
    transaction: (work) =>
      afterLast(async () => {
        connection.exec("BEGIN");
        try {
          const result = await work(query);
          connection.exec("COMMIT");
          return result;
        } finally {
          if (connection.isTransaction) connection.exec("ROLLBACK");
        }
      }),
    [Symbol.asyncDispose]: () => afterLast(async () => connection.close()),
  };
}
