import type { PoolClient } from "pg";

/** Skips the records whose data PostgreSQL refuses. Other errors still cause a retry. */
export async function writeEach<T>(
  sql: PoolClient,
  records: T[],
  write: (record: T) => Promise<unknown>,
) {
  // With Promise.all, a rollback would undo other records too.
  for (const record of records) {
    await sql.query("SAVEPOINT record");
    await write(record).catch(async (error) => {
      if (!/^2[23]/.test(error.code ?? error.cause?.code)) throw error;
      console.warn(`skipped a record: ${error.message}`);
      await sql.query("ROLLBACK TO record");
    });
    await sql.query("RELEASE record");
  }
}
