/**
 * How a reader divides its memory for decompressed records. The fetch buffer counts batches as they
 * arrive, and decompressing can make them a thousand times as large.
 */
export interface UnpackBudget {
  /** What any partitions may fill, with batches of any size. */
  readonly commonBytes: number;
  /**
   * Beyond that, a partition that holds less than this may still open a batch of this size. So a
   * quiet partition does not wait for the backlogs that have filled the common part.
   */
  readonly smallBytes: number;
}

/** Decompressing is at least twenty times as fast, so doing it again at this rate costs little. */
const REPACKED_BYTES_PER_MS = 10_000;

/** How long a partition keeps a decompressed batch in the common part while another one waits. */
export function holdMsOf({ commonBytes }: UnpackBudget, unpackedBytes: number): number {
  return Math.max(commonBytes, unpackedBytes) / REPACKED_BYTES_PER_MS;
}

/** Half of the buffer is common, and the other half has two small batches for each partition. */
export function unpackBudget(bufferBytes: number, partitionCount: number): UnpackBudget {
  const commonBytes = bufferBytes / 2;
  return { commonBytes, smallBytes: Math.ceil(commonBytes / (2 * Math.max(1, partitionCount))) };
}
