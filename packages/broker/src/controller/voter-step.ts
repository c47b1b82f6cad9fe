import type { BrokerId, ReplicaEpoch, ReplicaIdentity } from "@stratalog/base";
import { hasReplica, isRetiredReplica, type MetadataImage, replicaOn } from "@stratalog/metadata";

/** The epoch of the controller's replicas that formed the cluster. */
export const FOUNDING_EPOCH = 0 as ReplicaEpoch;

/** What a broker knows of its replica of the controller. */
export interface VoterFacts {
  readonly self: BrokerId;
  /**
   * The newest metadata that the directory has seen; at least the one that its log was made for.
   */
  readonly image: MetadataImage;
  /** The image has the registration of this start, and so of this directory. */
  readonly isCurrent: boolean;
  /** This directory formed the cluster. */
  readonly isFounder: boolean;
  /** Epoch of the controller's log in the directory; undefined without one. */
  readonly logEpoch: ReplicaEpoch | undefined;
}

/**
 * follow: no replica runs here. run: the log is opened; a founder's is created at its first start.
 * join: an empty log is created. delete: the log is of a replica that was removed or succeeded.
 * missing: the replica may have voted and its log is not here, so it needs a successor.
 */
export type VoterStep =
  | { readonly type: "follow" }
  | { readonly type: "run" | "join" | "delete" | "missing"; readonly replica: ReplicaIdentity };

/** Compares the controller's log in a directory with the metadata. Called by `ControllerGroup`. */
export function nextVoterStep(facts: VoterFacts): VoterStep {
  const { self, image, isCurrent, isFounder, logEpoch } = facts;
  const stored = { brokerId: self, replicaEpoch: logEpoch ?? FOUNDING_EPOCH };
  if (image.controller.replicas.length === 0) {
    const isVoter = isFounder || logEpoch !== undefined;
    return isVoter ? { type: "run", replica: stored } : { type: "follow" };
  }
  const replica = replicaOn(image.controller, self);
  if (replica !== undefined && isRetiredReplica(image, replica)) return { type: "follow" };
  if (logEpoch !== undefined) {
    return { type: logEpoch === replica?.replicaEpoch ? "run" : "delete", replica: stored };
  }
  if (replica === undefined || !isCurrent) return { type: "follow" };
  return { type: hasReplica(image.controller.replicas, replica) ? "missing" : "join", replica };
}
