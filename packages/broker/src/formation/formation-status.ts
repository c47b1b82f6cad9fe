import { brokerId, CodedError, decodeJson, encodeJson, type Shaped, shape } from "@stratalog/base";
import { formationRecordShape } from "./formation-record.ts";

/** Peer call that asks a broker for its state of formation. */
export const FORMATION_STATUS = "formation.status";

/** A broker's answer while a cluster forms. */
const formationStatusShape = shape.object({
  brokerId: shape.converted(shape.integer(), brokerId, "a broker id"),
  directoryId: shape.text,
  /** The configured seeds, `id@host:port`, sorted. */
  seeds: shape.list(shape.text),
  /** What the broker's build supports; the first release does not send it. */
  featureLevels: shape.optional(shape.object({ min: shape.integer(1), max: shape.integer(1) })),
  /** The level that the broker's cluster has reached; absent: the first one. */
  clusterLevel: shape.optional(shape.integer(1)),
  /** Present once the broker belongs to a cluster. */
  formed: shape.optional(formationRecordShape),
});
export type FormationStatus = Shaped<typeof formationStatusShape>;

export function encodeFormationStatus(status: FormationStatus): Uint8Array {
  return encodeJson(status);
}

/** Throws UNSUPPORTED_VERSION when the answer has another format. */
export function decodeFormationStatus(bytes: Uint8Array): FormationStatus {
  const decoded = decodeJson(bytes, formationStatusShape);
  if (decoded.ok) return decoded.value;
  throw new CodedError("UNSUPPORTED_VERSION", `${FORMATION_STATUS}: ${decoded.reason}`);
}
