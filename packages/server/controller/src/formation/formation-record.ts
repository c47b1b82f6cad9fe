import {
  brokerId,
  type ClusterId,
  CodedError,
  decodeJson,
  encodeJson,
  type KeyValueStore,
  type Shaped,
  shape,
} from "@stratalog/base";

/**
 * The agreement by which the cluster was formed. Every broker of the cluster stores it, and
 * only a recovery changes it.
 */
export const formationRecordShape = shape.object({
  clusterId: shape.converted(shape.text, (value) => value as ClusterId, "a cluster id"),
  /** The cluster that this one was recovered from. */
  formerClusterId: shape.optional(shape.text),
  /** The initial voters of the controller, each with its data directory. */
  voters: shape.list(
    shape.object({
      brokerId: shape.converted(shape.integer(), brokerId, "a broker id"),
      directoryId: shape.text,
    }),
  ),
  /** The feature level at which the cluster begins; absent: the first one. */
  featureLevel: shape.optional(shape.integer(1)),
});
export type FormationRecord = Shaped<typeof formationRecordShape>;

const KEY = "formation/record";

/** The record from an earlier start, or undefined. Rejects with STORAGE_DAMAGED. */
export async function loadFormationRecord(
  store: KeyValueStore,
): Promise<FormationRecord | undefined> {
  const bytes = await store.get(KEY);
  if (bytes === undefined) return undefined;
  const decoded = decodeJson(bytes, formationRecordShape);
  if (decoded.ok) return decoded.value;
  throw new CodedError(
    "STORAGE_DAMAGED",
    `the record of the cluster's formation: ${decoded.reason}`,
  );
}

/** Resolves when the record is durable. */
export function saveFormationRecord(store: KeyValueStore, record: FormationRecord): Promise<void> {
  return store.write([{ type: "put", key: KEY, value: encodeJson(record) }], { sync: true });
}
