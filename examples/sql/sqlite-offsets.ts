import type { OffsetStore } from "@stratalog/client";
import type { Database } from "node-sqlite3-wasm";

const READ = "SELECT * FROM stratalog_offsets WHERE (group_id, topic, partition_id) = (?, ?, ?)";
const SAVE = "REPLACE INTO stratalog_offsets VALUES (?, ?, ?, ?, ?)";

/**
 * If a process is killed in a transaction, node-sqlite3-wasm leaves the directory `FILE.lock` behind,
 * and the database stays locked. In production, use a native driver such as better-sqlite3.
 */
export function sqliteOffsets(db: Database): OffsetStore<Database> {
  const store: Required<OffsetStore<Database>> = {
    advance: (key, work, limits) =>
      store.advanceAll([key], async (_db, [stored]) => [await work(db, stored)], limits),
    async advanceAll(keys, work) {
      const ids = keys.map(({ group, topic, partition }) => [group, topic, partition]);
      db.exec("BEGIN IMMEDIATE"); // locks the whole database for other writers
      try {
        const stored = ids.map((id) => {
          const row = db.get(READ, id) as { next_offset: number; origin: string | null } | null;
          return { offset: BigInt(row?.next_offset ?? 0), origin: row?.origin ?? null };
        });
        const next = await work(db, stored);
        if (!db.inTransaction) throw new Error("the transaction has ended inside apply");
        for (const [at, { offset, origin }] of next.entries()) {
          const isSame = offset === stored[at]?.offset && origin === stored[at].origin;
          if (!isSame) db.run(SAVE, [...(ids[at] ?? []), offset, origin]);
        }
        db.exec("COMMIT");
      } finally {
        if (db.inTransaction) db.exec("ROLLBACK");
      }
    },
  };
  return store;
}
