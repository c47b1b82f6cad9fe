import {
  CodedError,
  decodeJson,
  encodeJson,
  type KeyValueStore,
  shape,
  type Shaped,
} from "@stratalog/base";
import { type Confirmation, confirmationShape } from "./confirmation.ts";

const KEY = "directory/witnesses";

/** The fields that name one run of another broker. */
export const peerRunFields = {
  brokerId: shape.integer(1),
  directoryId: shape.text,
  incarnation: shape.text,
};
const peerRunShape = shape.object(peerRunFields);
export type PeerRun = Shaped<typeof peerRunShape>;

const recordShape = shape.object({
  clusterId: shape.text,
  witnesses: shape.list(peerRunShape),
  marks: shape.list(confirmationShape),
});

/** What a broker hands on to its next run, so that a rolled-back disk shows after a power cut. */
export interface WitnessRecord {
  /** The peers that this broker was last connected to. They know how far it came. */
  readonly witnesses: readonly PeerRun[];
  /** How far each other broker came. */
  readonly marks: readonly Confirmation[];
}

const EMPTY_WITNESS_RECORD: WitnessRecord = { witnesses: [], marks: [] };

/**
 * Reads the record. One from before a recovery does not count: the cluster has a new id, and the
 * operator has chosen its history. Rejects with STORAGE_DAMAGED.
 */
export async function loadWitnessRecord(
  store: KeyValueStore,
  clusterId: string | undefined,
): Promise<WitnessRecord> {
  const bytes = await store.get(KEY);
  if (bytes === undefined) return EMPTY_WITNESS_RECORD;
  const decoded = decodeJson(bytes, recordShape);
  if (!decoded.ok) throw new CodedError("STORAGE_DAMAGED", `the witnesses: ${decoded.reason}`);
  const { witnesses, marks } = decoded.value;
  return decoded.value.clusterId === clusterId ? { witnesses, marks } : EMPTY_WITNESS_RECORD;
}

/** Stores the record durably. */
export function saveWitnessRecord(
  store: KeyValueStore,
  clusterId: string,
  record: WitnessRecord,
): Promise<void> {
  const value = encodeJson({ clusterId, ...record });
  return store.write([{ type: "put", key: KEY, value }], { sync: true });
}
