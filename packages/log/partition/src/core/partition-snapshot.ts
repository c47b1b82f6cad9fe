import { decodeBase64, decodeJson, encodeBase64, encodeJson, shape } from "@stratalog/base";
import { type DeletedTimes, deletedTimesShape, timeSpansShape } from "./deleted-times.ts";
import { REMEMBERED_BATCHES } from "./producer-history.ts";
import type { ProducerEntry } from "./producer-table.ts";
import type { TimeZone } from "./time-map.ts";

/**
 * All state that a replica derives from its log. A restart loads it and replays only the frames
 * above `index`. `nextOffset` is the end offset after the frame at `index`.
 */
export interface PartitionSnapshot {
  readonly index: number;
  readonly nextOffset: number;
  readonly logStartOffset: number;
  readonly producers: readonly (readonly [producerId: number, entry: ProducerEntry])[];
  readonly deleted?: DeletedTimes | undefined;
  readonly timeZones?: readonly TimeZone[] | undefined;
  /** The keyed parts that have state, by name; undefined when there is none. */
  readonly parts?: ReadonlyMap<string, PartSnapshot> | undefined;
}

/** The state of a keyed part, in named pieces. */
export type Chunks = ReadonlyMap<string, Uint8Array>;

/** A keyed part as of the frame at `index`, which may be above the snapshot's own index. */
export interface PartSnapshot {
  readonly index: number;
  readonly chunks: Chunks;
}

/** The last frame that a snapshot covers. */
export type SnapshotEnd = Pick<PartitionSnapshot, "index" | "nextOffset">;

const counter = shape.integer(0);

const snapshotShape = shape.object({
  version: shape.version(2),
  index: counter,
  nextOffset: counter,
  logStartOffset: counter,
  deleted: shape.optional(deletedTimesShape),
  timeZones: shape.optional(
    shape.list(
      shape.exact({
        fromOffset: counter,
        endOffset: counter,
        sizeBytes: counter,
        spans: timeSpansShape,
      }),
    ),
  ),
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

const versionShape = shape.object({ version: shape.version(1) });

const keyedShape = shape.object({
  parts: shape.list(
    shape.exact({
      name: shape.text,
      index: counter,
      chunks: shape.list(shape.exact({ name: shape.text, base64: shape.optional(shape.text) })),
    }),
  ),
});

/** Finds a chunk that a snapshot only names. */
type ChunkSource = (part: string, name: string) => Uint8Array | undefined;

/**
 * Snapshots are JSON: they are small (a few hundred bytes per producer), and operators can read
 * them. One with keyed parts has version 2, which a build without them refuses. Its chunks are
 * "inline" on the way to another replica, and only "named" beside keys of their own.
 */
export function encodePartitionSnapshot(
  snapshot: PartitionSnapshot,
  form: "inline" | "named" = "inline",
): Uint8Array {
  const { index, nextOffset, logStartOffset, deleted, timeZones } = snapshot;
  const producers = snapshot.producers.map(([id, { history, seenWallMs }]) => ({
    id,
    epoch: history.epoch,
    seenWallMs,
    batches: history.batches,
  }));
  const common = { index, nextOffset, logStartOffset, deleted, timeZones, producers };
  if (snapshot.parts === undefined) return encodeJson({ ...common, version: 1 });
  const parts = [...snapshot.parts].map(([part, saved]) => ({
    name: part,
    index: saved.index,
    chunks: [...saved.chunks].map(([name, chunk]) =>
      form === "named" ? { name } : { name, base64: encodeBase64(chunk) },
    ),
  }));
  return encodeJson({ ...common, version: 2, parts });
}

/**
 * Decodes a snapshot; "later" when a later release wrote it, undefined when it is invalid. A replay
 * cannot always rebuild keyed parts, so a snapshot above version 1 is never just invalid.
 */
export function decodePartitionSnapshot(
  bytes: Uint8Array,
  storedChunk: ChunkSource = () => undefined,
): PartitionSnapshot | "later" | undefined {
  const decoding = decodeJson(bytes, snapshotShape);
  if (!decoding.ok) {
    const version = decodeJson(bytes, versionShape);
    return !version.ok && version.isLater === true ? "later" : undefined;
  }
  const { version, index, nextOffset, logStartOffset, deleted, timeZones } = decoding.value;
  const producers: (readonly [number, ProducerEntry])[] = [];
  for (const { id, epoch, seenWallMs, batches } of decoding.value.producers) {
    if (batches.length > REMEMBERED_BATCHES) return version === 1 ? undefined : "later";
    producers.push([id, { history: { epoch, batches }, seenWallMs }]);
  }
  const times = { ...(deleted && { deleted }), ...(timeZones && { timeZones }) };
  const common = { index, nextOffset, logStartOffset, ...times, producers };
  if (version === 1) return common;
  const parts = decodeParts(bytes, storedChunk);
  return parts === undefined ? "later" : { ...common, parts };
}

function decodeParts(bytes: Uint8Array, storedChunk: ChunkSource): PartitionSnapshot["parts"] {
  const decoding = decodeJson(bytes, keyedShape);
  if (!decoding.ok) return undefined;
  const parts = new Map<string, PartSnapshot>();
  for (const part of decoding.value.parts) {
    const chunks = new Map<string, Uint8Array>();
    for (const { name, base64 } of part.chunks) {
      const chunk = base64 === undefined ? storedChunk(part.name, name) : decodeBase64(base64);
      if (chunk === undefined) return undefined;
      chunks.set(name, chunk);
    }
    parts.set(part.name, { index: part.index, chunks });
  }
  return parts;
}

/**
 * Whether a replay can continue from the snapshot: the log must have every entry after its index.
 * Without keyed parts, as the first two releases left it, entries of no records may be missing:
 * only records change producers, and the log has its own start.
 */
export function reachesLog(
  { index, nextOffset, parts }: PartitionSnapshot,
  log: { readonly firstIndex: number; readonly logStartOffset: number },
): boolean {
  return index >= log.firstIndex - 1 || (parts === undefined && nextOffset >= log.logStartOffset);
}
