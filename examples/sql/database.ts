import type { Pool, PoolClient } from "pg";

/** Runs one SQL statement with the parameters $1, $2 and so on, and returns its rows. */
export type Query = <Row>(sql: string, parameters?: readonly unknown[]) => Promise<Row[]>;

/** All that the outbox needs from a SQL database. */
export interface Database {
  readonly query: Query;
  /** Commits when `work` resolves, and rolls back when it rejects. */
  transaction<Result>(work: (query: Query) => Promise<Result>): Promise<Result>;
}

/** A `Database` on a connection pool of the `pg` package. */
export function postgres(pool: Pool): Database {
  // `pg` also emits a lost connection as an event, which ends the process unless it has a listener.
  // The pool replaces the connection, and any query that needed it rejects.
  const ignore = (): void => {};
  pool.on("error", ignore);
  return {
    query: queryOn(pool),
    async transaction(work) {
      const connection = await pool.connect();
      connection.on("error", ignore);
      try {
        await connection.query("BEGIN");
        const result = await work(queryOn(connection));
        // If `work` has caught an error of a statement, COMMIT rolls back without failing.
        const { command } = await connection.query("COMMIT");
        if (command !== "COMMIT") throw new Error("a statement failed, so nothing was stored");
        connection.off("error", ignore).release();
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
