import type { OffsetStore } from "@stratalog/client";
import { type Kysely, sql, type Transaction } from "kysely";

export function kyselyOffsets<Tables>(db: Kysely<Tables>): OffsetStore<Transaction<Tables>> {
  return {
    advance: ({ group, topic, partition }, work, { timeoutMs }) =>
      db.transaction().execute(async (tx) => {
        // The server frees the lock if this process freezes.
        const limit = sql.lit(timeoutMs);
        await sql`SET LOCAL idle_in_transaction_session_timeout = ${limit}`.execute(tx);
        // The update changes nothing, but it locks the row.
        const { rows } = await sql<{ next: string; origin: string | null }>`
          INSERT INTO stratalog_offsets AS stored VALUES (${group}, ${topic}, ${partition}, 0)
          ON CONFLICT (group_id, topic, partition_id) DO UPDATE SET origin = stored.origin
          RETURNING next_offset AS next, origin`.execute(tx);
        const stored = rows[0] && { offset: BigInt(rows[0].next), origin: rows[0].origin };
        const { offset, origin } = await work(tx, stored);
        await sql`UPDATE stratalog_offsets SET next_offset = ${offset}, origin = ${origin}
          WHERE (group_id, topic, partition_id) = (${group}, ${topic}, ${partition})`.execute(tx);
      }),
  };
}
