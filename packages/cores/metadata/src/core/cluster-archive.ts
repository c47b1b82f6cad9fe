import { shape, type Shaped } from "@stratalog/base";
import { topicIdShape } from "./fields.ts";

/** What all brokers must agree on about the object store. Its address is each broker's setting. */
export const clusterArchiveShape = shape.exact({
  /** Whether the controller has a store. */
  isConfigured: shape.flag,
  /** Whether topics are archived unless they opt out. */
  isDefault: shape.flag,
  /** The cluster id whose object `id` is written. A recovery or restore gives the cluster another. */
  claimedBy: shape.optional(shape.text),
  /** Identifies a store that has replaced a lost one. The first store has no id. */
  storeId: shape.optional(shape.text),
  /** The ids that this cluster had before, the latest first. Older objects lie under them. */
  earlier: shape.list(shape.exact({ clusterId: shape.text, isTakenOver: shape.flag })),
});
export type ClusterArchive = Shaped<typeof clusterArchiveShape>;

/** A deleted topic that may still have objects. No other topic's folder is ever emptied. */
export const deletedArchiveShape = shape.exact({
  topicId: topicIdShape,
  name: shape.text,
  /** When the controller's leader first saw the deletion. */
  sinceMs: shape.optional(shape.integer(0)),
  /** The objects have records of an unfinished erasure, and go at this time at the latest. */
  erasureDueMs: shape.optional(shape.integer()),
});
export type DeletedArchive = Shaped<typeof deletedArchiveShape>;
