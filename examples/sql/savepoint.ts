import type { PoolClient } from "pg";

/** Undoes `write` if PostgreSQL refuses its data. Other errors must still cause a retry. */
export async function unlessRefused(sql: PoolClient, write: () => Promise<unknown>) {
  await sql.query("SAVEPOINT record");
  await write().catch(async (error) => {
    if (!/^2[23]/.test(error.code ?? error.cause?.code)) throw error;
    console.warn(`skipped a record: ${error.message}`);
    await sql.query("ROLLBACK TO record");
  });
  await sql.query("RELEASE record");
}
