import type { DatabaseSync } from "node:sqlite";
import type { OffsetStore } from "@stratalog/client";

const READ = "SELECT * FROM stratalog_offsets WHERE (group_id, topic, partition_id) = (?, ?, ?)";
const SAVE = "REPLACE INTO stratalog_offsets VALUES (?, ?, ?, ?, ?)";

type Row = { next_offset: number; origin: string | null };

export function sqliteOffsets(db: DatabaseSync): OffsetStore<DatabaseSync> {
  const store: Required<OffsetStore<DatabaseSync>> = {
    advance: (key, work, limits) =>
      store.advanceAll([key], async (_db, [stored]) => [await work(db, stored)], limits),
    async advanceAll(keys, work) {
      const ids = keys.map(({ group, topic, partition }) => [group, topic, partition]);
      db.exec("BEGIN IMMEDIATE"); // locks the whole database for other writers
      try {
        const stored = ids.map((id) => {
          const row = db.prepare(READ).get(...id) as Row | undefined;
          return { offset: BigInt(row?.next_offset ?? 0), origin: row?.origin ?? null };
        });
        const next = await work(db, stored);
        if (!db.isTransaction) throw new Error("the transaction has ended inside apply");
        for (const [at, { offset, origin }] of next.entries()) {
          const isSame = offset === stored[at]?.offset && origin === stored[at].origin;
          if (!isSame) db.prepare(SAVE).run(...(ids[at] ?? []), offset, origin);
        }
        db.exec("COMMIT");
      } finally {
        if (db.isTransaction) db.exec("ROLLBACK");
      }
    },
  };
  return store;
}
