/** 512 kbit/s, 64 bytes a millisecond. */
const SLOWEST_LINE_BYTES_PER_MS = 64;
/**
 * Largest amount of unsent data that the system buffers for one connection: Linux's default
 * maximum.
 */
const SYSTEM_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Time to send `sizeBytes` over the slowest supported network link. Timeouts add it, because a
 * message cannot be answered before all bytes queued ahead of it have arrived.
 */
export function transferMs(sizeBytes: number): number {
  return sizeBytes / SLOWEST_LINE_BYTES_PER_MS;
}

/** The longest time until bytes that a socket has handed to the system have arrived. */
export function deliveryMs(writtenBytes: number): number {
  return transferMs(Math.min(SYSTEM_BYTES_MAX, writtenBytes));
}
