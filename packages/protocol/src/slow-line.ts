/** 512 kbit/s, 64 bytes a millisecond. */
const SLOWEST_LINE_BYTES_PER_MS = 64;

/**
 * Time to send `sizeBytes` over the slowest supported network link. Timeouts add it, because a
 * message cannot be answered before all bytes queued ahead of it have arrived.
 */
export function transferMs(sizeBytes: number): number {
  return sizeBytes / SLOWEST_LINE_BYTES_PER_MS;
}
