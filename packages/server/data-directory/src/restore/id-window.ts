import {
  type ArchiveState,
  latestTimeOf,
  type SlowClock,
  type StoredObject,
  type StoredPartition,
} from "@stratalog/archive";
import { idWindowMsOf, type TopicImage } from "@stratalog/metadata";
import { MESSAGE_ID_HEADER, openBatch, someBatch } from "@stratalog/record-batch";

const ID_NAME = new TextEncoder().encode(MESSAGE_ID_HEADER);

/** When a restore runs, and which wrong clocks may have dated the archive's objects. */
export interface RestoreTime {
  readonly nowMs: number;
  readonly slowClocks: readonly SlowClock[];
}

export type ObjectFilter = (object: StoredObject) => boolean;

/**
 * Picks the objects whose message ids may still count. Their window ends with the `last` restored
 * object, because the time since the cluster's loss is downtime.
 */
export function idWindow(
  windowMs: number,
  last: StoredObject | undefined,
  { nowMs, slowClocks }: RestoreTime,
): ObjectFilter {
  const startMs = Math.min(nowMs, last?.closedMs ?? nowMs) - windowMs;
  return ({ closedMs }) => latestTimeOf(closedMs, slowClocks) > startMs;
}

/** The `idWindow` of a partition that is restored up to the end of `state`. */
export async function idWindowIn(
  stored: StoredPartition,
  state: ArchiveState,
  topic: TopicImage,
  time: RestoreTime,
): Promise<ObjectFilter> {
  const windowMs = idWindowMsOf(topic.config);
  if (windowMs === 0) return () => false;
  let last: StoredObject | undefined;
  for await (const object of stored.baseAndChain(state)) {
    last = object;
    if (object.endOffset >= state.endOffset) break;
  }
  return idWindow(windowMs, last, time);
}

/** A batch that cannot be decompressed counts as having ids. */
export function hasMessageIds(batches: readonly Uint8Array[]): boolean {
  return someBatch(batches, (bytes, position) => {
    const opened = openBatch(bytes, { position });
    while (opened.ok && opened.cursor.next()) if (opened.cursor.header(ID_NAME)) return true;
    return !opened.ok;
  });
}
