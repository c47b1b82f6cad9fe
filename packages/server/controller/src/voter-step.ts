import type { BrokerId, ReplicaEpoch, ReplicaIdentity } from "@stratalog/base";
import { hasReplica, isRetiredReplica, type MetadataImage, replicaOn } from "@stratalog/metadata";

/** The epoch of the controller's replicas that formed the cluster. */
export const FOUNDING_EPOCH = 0 as ReplicaEpoch;

/** What a broker knows of its replica of the controller. */
export interface VoterInputs {
  readonly self: BrokerId;
  /**
   * The newest metadata that the data directory has seen. If the directory has a log of the
   * controller, this is at least as new as the metadata that created the log.
   */
  readonly image: MetadataImage;
  /** Whether `image` is recent enough to contain the registration of this start of the broker. */
  readonly isCurrent: boolean;
  /** This directory formed the cluster. */
  readonly isFounder: boolean;
  /** Epoch of the controller's log in the directory; undefined without one. */
  readonly logEpoch: ReplicaEpoch | undefined;
}

/**
 * follow: no replica runs here; the broker fetches the metadata from the voters.
 *
 * run: the log is opened. A directory that formed the cluster creates it at its first start.
 *
 * join: an empty log is created for a replica that is being added.
 *
 * delete: the log belongs to a replica that was removed, or replaced by one of a later epoch.
 *
 * missing: the replica may have voted and its log is not here. With an empty log it could vote
 * twice, so repair must replace it.
 */
export type VoterStep =
  | { readonly type: "follow" }
  | { readonly type: "run" | "join" | "delete" | "missing"; readonly replica: ReplicaIdentity };

/** Compares the controller's log in a directory with the metadata. */
export function nextVoterStep(inputs: VoterInputs): VoterStep {
  const { self, image, isCurrent, isFounder, logEpoch } = inputs;
  const stored = { brokerId: self, replicaEpoch: logEpoch ?? FOUNDING_EPOCH };
  // The metadata names no voters yet, so the directory alone decides.
  if (image.controller.replicas.length === 0) {
    const isVoter = isFounder || logEpoch !== undefined;
    return isVoter ? { type: "run", replica: stored } : { type: "follow" };
  }
  const replica = replicaOn(image.controller, self);
  // A retired replica was in a data directory that has been replaced, and never runs again.
  if (replica !== undefined && isRetiredReplica(image, replica)) return { type: "follow" };
  if (logEpoch !== undefined) {
    return { type: logEpoch === replica?.replicaEpoch ? "run" : "delete", replica: stored };
  }
  // Outdated metadata may list a replica that was deleted since, so it never creates a log.
  if (replica === undefined || !isCurrent) return { type: "follow" };
  // `controller.replicas` lists the established voters, not a replica that is still being added.
  return { type: hasReplica(image.controller.replicas, replica) ? "missing" : "join", replica };
}
