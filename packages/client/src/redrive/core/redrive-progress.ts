import { CodedError } from "@stratalog/base";

const PREFIX = "sent=";
/** The brokers' limit for the metadata of an offset. */
const METADATA_LENGTH_MAX = 4_096;

/** Which records of one partition of a dead-letter topic have been sent back. */
export interface RedriveProgress {
  /** All records before this offset are done. */
  readonly next: number;
  /** Later letters that were sent back on their own, in ascending order. */
  readonly sent: readonly number[];
}

/** The progress as the group of the redrive stores it. */
export interface StoredProgress {
  readonly offset: number;
  readonly metadata: string;
}

/** The progress of a partition whose first record is at `start`. */
export function readProgress(stored: StoredProgress | undefined, start: number): RedriveProgress {
  const { offset = 0, metadata = "" } = stored ?? {};
  const listed = metadata.startsWith(PREFIX) ? metadata.slice(PREFIX.length).split(",") : [];
  return doneUpTo({ next: Math.max(0, offset), sent: listed.map(Number) }, start);
}

/** Throws INVALID_REQUEST if too many letters were sent back on their own. */
export function storeProgress({ next, sent }: RedriveProgress): StoredProgress {
  const metadata = sent.length === 0 ? "" : PREFIX + sent.join(",");
  if (metadata.length <= METADATA_LENGTH_MAX) return { offset: next, metadata };
  const message =
    `${sent.length - 1} dead letters of this partition were sent back ahead of older ones, ` +
    "and no more can be remembered: send the older ones back first";
  throw new CodedError("INVALID_REQUEST", message);
}

/** Whether the record at an offset is done. */
export function isSentBack({ next, sent }: RedriveProgress, offset: number): boolean {
  return offset < next || sent.includes(offset);
}

/** The progress once all records before `end` are done. */
export function doneUpTo(progress: RedriveProgress, end: number): RedriveProgress {
  let next = Math.max(progress.next, end);
  while (progress.sent.includes(next)) next++;
  return { next, sent: progress.sent.filter((offset) => offset > next) };
}

/** The progress once one more letter is done. */
export function withSent({ next, sent }: RedriveProgress, offset: number): RedriveProgress {
  return doneUpTo({ next, sent: [...sent, offset].toSorted((a, b) => a - b) }, next);
}

/** The number of offsets before `end` that are not done. */
export function offsetsLeft({ next, sent }: RedriveProgress, end: number): number {
  return Math.max(0, end - next) - sent.filter((offset) => offset < end).length;
}
