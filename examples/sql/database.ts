import type { Pool, PoolClient } from "pg";

/** Runs one SQL statement with the parameters $1, $2 and so on, and returns its rows. */
export type Query = <Row>(sql: string, parameters?: readonly unknown[]) => Promise<Row[]>;

/** All that the outbox and the read model need from a SQL database. */
export interface Database {
  readonly query: Query;
  /** Commits when `work` resolves, and rolls back when it rejects. */
  transaction<Result>(work: (query: Query) => Promise<Result>): Promise<Result>;
}

/** A `Database` on a connection pool of the `pg` package. */
export function postgres(pool: Pool): Database {
  return {
    query: queryOn(pool),
    async transaction(work) {
      const connection = await pool.connect();
      try {
        await connection.query("BEGIN");
        const result = await work(queryOn(connection));
        await connection.query("COMMIT");
        connection.release();
        return result;
      } catch (error) {
        // Discarding the connection rolls the transaction back, even if the connection is broken.
        connection.release(true);
        throw error;
      }
    },
  };
}

function queryOn(connection: Pool | PoolClient): Query {
  return async (sql, parameters = []) => (await connection.query(sql, [...parameters])).rows;
}
