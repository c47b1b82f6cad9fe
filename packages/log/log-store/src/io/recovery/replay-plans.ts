import { type GroupPlan, GroupReplay } from "../../core/group-replay.ts";
import type { WalRecord } from "../../core/wal-records.ts";
import type { WalVerdict } from "../../core/wal-verdict.ts";
import type { StoredCheckpoints } from "../wal/checkpoint-store.ts";
import type { StoredBatch } from "../wal/wal-reader.ts";

/** The batches that a verdict on the write-ahead log (WAL) wants replayed, in order. */
export function batchesToReplay(
  verdict: WalVerdict,
  found: readonly StoredBatch[],
): readonly StoredBatch[] {
  const wanted = new Set<unknown>(verdict.replay);
  const byBatch = found.filter((batch) => wanted.has(batch));
  return byBatch.toSorted((a, b) => a.header.batch - b.header.batch);
}

/**
 * Replays the WAL's records, without payloads, into one plan per group. `unknown` are the groups
 * that have records, but neither a checkpoint nor a DROP record.
 */
export async function planGroups(
  stored: StoredCheckpoints,
  verdict: WalVerdict,
  found: readonly StoredBatch[],
  read: (batch: StoredBatch) => Promise<{ readonly records: readonly WalRecord[] }>,
): Promise<{ readonly plans: readonly GroupPlan[]; readonly unknown: readonly number[] }> {
  const replays = new Map<number, GroupReplay>();
  for (const [group, checkpoint] of stored.groups) {
    replays.set(group, new GroupReplay(checkpoint, verdict.damage));
  }
  const unknown = new Set<number>();
  for (const batch of batchesToReplay(verdict, found)) {
    const { records } = await read(batch);
    const broken = new Set(batch.brokenEntries);
    const where = `${batch.path} at byte ${batch.position}`;
    for (const [ordinal, record] of records.entries()) {
      const replay = replays.get(record.group);
      const at = { batch: batch.header.batch, ordinal, isBroken: broken.has(ordinal), where };
      replay?.apply(record, at);
      if (replay === undefined && record.type === "drop") unknown.delete(record.group);
      else if (replay === undefined) unknown.add(record.group);
    }
  }
  return { plans: [...replays.values()].map((replay) => replay.finish()), unknown: [...unknown] };
}
