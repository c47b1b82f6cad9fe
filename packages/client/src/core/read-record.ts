/** The fields in which a record that a reader gave says where it was read. */
export const PLACE_FIELDS: readonly string[] = ["topic", "position", "offset"];

/**
 * Whether a record to write is one that a reader gave, or was spread from one. Its `PLACE_FIELDS`
 * ask for nothing, so they do not get it refused.
 */
export function isReadRecord(record: object): boolean {
  const { position, offset } = record as Readonly<Record<string, unknown>>;
  return "timestamp" in record && (typeof position === "number" || typeof offset === "bigint");
}
