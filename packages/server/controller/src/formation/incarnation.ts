import { type Random, randomUuid } from "@stratalog/base";

/**
 * Creates an incarnation, the id of one start of a broker: a UUID of version 8 (RFC 9562, section
 * 5.8). Its last 48 bits are the number of the start, counted in the data directory; the other bits
 * are random. The cluster's metadata has the latest registered incarnation, which exposes a
 * directory that was restored from an older copy.
 */
export function createIncarnation(startNumber: number, random: Random): string {
  const uuid = randomUuid(random);
  const number = startNumber.toString(16).padStart(12, "0");
  return `${uuid.slice(0, 14)}8${uuid.slice(15, 24)}${number}`;
}

/** The number of the start; undefined for a random UUID, which old metadata may hold. */
export function startNumberOf(incarnation: string): number | undefined {
  const digits = /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-([0-9a-f]{12})$/.exec(
    incarnation,
  )?.[1];
  return digits === undefined ? undefined : Number.parseInt(digits, 16);
}

/**
 * Whether the data directory was restored from an older copy. `own` is the incarnation of this
 * start, and `registered` the one in the metadata. An intact directory gives every new start a
 * higher number than the registered one. False when either has no number.
 */
export function isOlderCopy(own: string, registered: string): boolean {
  if (own === registered) return false;
  const [ownNumber, registeredNumber] = [startNumberOf(own), startNumberOf(registered)];
  if (ownNumber === undefined || registeredNumber === undefined) return false;
  return ownNumber <= registeredNumber;
}
