import { decodeJson, encodeJson, shape } from "@stratalog/base";
import { REMEMBERED_BATCHES } from "./producer-history.ts";
import type { ProducerEntry } from "./producer-table.ts";

/**
 * All state that a replica derives from its log. A restart loads it and replays only the frames
 * above `index`. `nextOffset` is the end offset after the frame at `index`.
 */
export interface PartitionSnapshot {
  readonly index: number;
  readonly nextOffset: number;
  readonly logStartOffset: number;
  readonly producers: readonly (readonly [producerId: number, entry: ProducerEntry])[];
}

/** The last frame that a snapshot covers. */
export type SnapshotEnd = Pick<PartitionSnapshot, "index" | "nextOffset">;

const counter = shape.integer(0);

const snapshotShape = shape.object({
  version: shape.version(1),
  index: counter,
  nextOffset: counter,
  logStartOffset: counter,
  producers: shape.list(
    shape.object({
      id: counter,
      epoch: counter,
      seenWallMs: counter,
      batches: shape.list(
        shape.object({
          firstSequence: counter,
          lastSequence: counter,
          baseOffset: counter,
          logAppendTimeMs: shape.optional(counter),
        }),
      ),
    }),
  ),
});

/**
 * Snapshots are JSON: they are small (a few hundred bytes per producer), and operators can read
 * them.
 */
export function encodePartitionSnapshot(snapshot: PartitionSnapshot): Uint8Array {
  const producers = snapshot.producers.map(([id, { history, seenWallMs }]) => ({
    id,
    epoch: history.epoch,
    seenWallMs,
    batches: history.batches,
  }));
  return encodeJson({ ...snapshot, version: 1, producers });
}

/** Decodes a snapshot; "later" when a later release wrote it, undefined when it is invalid. */
export function decodePartitionSnapshot(
  bytes: Uint8Array,
): PartitionSnapshot | "later" | undefined {
  const decoding = decodeJson(bytes, snapshotShape);
  if (!decoding.ok) return decoding.isLater === true ? "later" : undefined;
  const { index, nextOffset, logStartOffset } = decoding.value;
  const producers: (readonly [number, ProducerEntry])[] = [];
  for (const { id, epoch, seenWallMs, batches } of decoding.value.producers) {
    if (batches.length > REMEMBERED_BATCHES) return undefined;
    producers.push([id, { history: { epoch, batches }, seenWallMs }]);
  }
  return { index, nextOffset, logStartOffset, producers };
}

/**
 * Whether a replay can continue from the snapshot: the log must have every entry after it. A gap is
 * allowed if it held no records, because only records change the state of producers.
 */
export function reachesLog(
  { index, nextOffset }: PartitionSnapshot,
  log: { readonly firstIndex: number; readonly logStartOffset: number },
): boolean {
  return index >= log.firstIndex - 1 || nextOffset >= log.logStartOffset;
}
