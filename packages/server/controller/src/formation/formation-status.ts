import { brokerId, shape, type Shaped } from "@stratalog/base";
import { declareCall, EMPTY_BODY, jsonBody } from "@stratalog/raft-host";
import { formationRecordShape } from "./formation-record.ts";

/** A broker's answer while a cluster forms. */
const formationStatusShape = shape.object({
  brokerId: shape.converted(shape.integer(), brokerId, "a broker id"),
  directoryId: shape.text,
  /** The configured seeds, `id@host:port`, sorted. */
  seeds: shape.list(shape.text),
  /** The machine of a seed. */
  machine: shape.optional(shape.text),
  /** What the broker's build supports. */
  featureLevels: shape.object({ min: shape.integer(1), max: shape.integer(1) }),
  /** The level that the broker's cluster has reached; absent: the first one. */
  clusterLevel: shape.optional(shape.integer(1)),
  /** Why this broker, the lowest seed, does not form the cluster although all seeds answer. */
  obstacle: shape.optional(shape.text),
  /** Present once the broker belongs to a cluster. */
  formed: shape.optional(formationRecordShape),
});
export type FormationStatus = Shaped<typeof formationStatusShape>;

/** Peer call that asks a broker for its state of formation. */
export const FORMATION_STATUS = declareCall({
  method: "formation.status",
  callers: "members-and-guests",
  request: EMPTY_BODY,
  answer: jsonBody(formationStatusShape),
});
