import type { BrokerId, GroupNumber } from "@stratalog/base";
import type { ControllerCommand, MetadataImage, ControllerResponseOf } from "@stratalog/metadata";

/** The cluster's metadata as services use it: this broker's copy of the committed state. */
export interface ClusterMetadata {
  readonly image: MetadataImage;
  /** Index of the controller's log that the image reflects; 0 before the first image. */
  readonly appliedIndex: number;
  /**
   * Whether this broker has caught up with the controller since its start. Until then the image is
   * the stored one, and a topic that it lacks may exist all the same.
   */
  readonly isCurrent: boolean;
  /** Why no cluster forms although all seeds run. */
  readonly obstacle?: string | undefined;
  /** Calls back after each change of the image. Returns a function that removes the callback. */
  onChange(callback: () => void): () => void;
}

/** Access to the controller from any broker. */
export interface Controller {
  /**
   * Commits a command. Rejects with a CodedError, REQUEST_TIMED_OUT when no answer came in time.
   */
  submit<C extends ControllerCommand>(
    command: C,
    options: { readonly timeoutMs: number },
  ): Promise<ControllerResponseOf<C>>;
}

/** A group's leader in a term. */
export interface GroupLeader {
  readonly leader: BrokerId;
  readonly term: number;
}

/**
 * The leader of each Raft group, from this broker's replicas and from reports of other brokers.
 * Invariant: the term of a group never decreases.
 */
export interface Leaders {
  /** The last known leader. It is the best broker to ask, even if it has not reported lately. */
  leaderOf(group: GroupNumber): GroupLeader | undefined;
  /** The leader reported within the last seconds. */
  currentLeaderOf(group: GroupNumber): GroupLeader | undefined;
  /** Calls back after a group's leader changed. Returns a function that removes the callback. */
  onChange(callback: () => void): () => void;
}
