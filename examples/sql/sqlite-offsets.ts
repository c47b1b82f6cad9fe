import type { OffsetStore } from "@stratalog/client";
import type { Database } from "node-sqlite3-wasm";

export function sqliteOffsets(db: Database): OffsetStore<Database> {
  return {
    async advance({ group, topic, partition }, work) {
      const key = [group, topic, partition];
      db.exec("BEGIN IMMEDIATE"); // locks the whole database for other writers
      try {
        const row = db.get(
          "SELECT * FROM stratalog_offsets WHERE (group_id, topic, partition_id) = (?, ?, ?)",
          key,
        ) as { next_offset: number; origin: string | null } | null;
        const stored = { offset: BigInt(row?.next_offset ?? 0), origin: row?.origin ?? null };
        const { offset, origin } = await work(db, stored);
        if (!db.inTransaction) throw new Error("the transaction has ended inside apply");
        db.run("REPLACE INTO stratalog_offsets VALUES (?, ?, ?, ?, ?)", [...key, offset, origin]);
        db.exec("COMMIT");
      } finally {
        if (db.inTransaction) db.exec("ROLLBACK");
      }
    },
  };
}
