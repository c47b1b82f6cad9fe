import type { KnownTopic } from "../../connection/core/metadata-cache.ts";
import type { ViewHeader } from "./view-header.ts";

/**
 * What has become of a topic's first records. Unless they are "kept", a snapshot is all that is
 * left of them. They have "expired" if that was chosen, as by the topic's own retention.
 */
export type TopicStart = "kept" | "expired" | "lost";

/** What a starting view knows about itself and the snapshot that it has found. */
export interface SnapshotInputs {
  readonly header: ViewHeader;
  readonly topic: Pick<KnownTopic, "topicId" | "origin" | "formerTopicIds">;
  readonly foldVersion: number;
  /** Another build or process has saved some of the states, so they may differ from the view's. */
  readonly isForeign: boolean;
  /** Undefined if the view reads all partitions. */
  readonly partitions: readonly number[] | undefined;
  /** An open view with another closure of the same code uses the snapshot's name. */
  readonly hasTwin: boolean;
  /** Whether the states load as they were saved, or else what has changed them. */
  readonly states: "exact" | "changed-by-serde" | "lost-links";
  /** The option `acceptSnapshot`. */
  readonly isAccepted: boolean;
  readonly start: TopicStart;
}

/** Why a snapshot may have other states than the view would fold. */
export type Mismatch = "other-partitions" | "restored" | "changed-by-serde" | "lost-links";

/**
 * What becomes of a snapshot. "rebuild" deletes it at once. "replace" keeps it until the view has
 * been built again, so that the view can still resume from it if that fails.
 */
export type SnapshotFate =
  | { readonly action: "resume" | "replace" | "rebuild"; readonly mismatch?: Mismatch }
  | { readonly action: "refuse"; readonly mismatch: Mismatch };

/**
 * A snapshot of another topic or version is obsolete. Any other that is in doubt is rebuilt if the
 * topic has its first records, and is kept if it has not. One whose states do not load is the
 * exception: its view is rebuilt at every start, and must not stop once records begin to expire.
 */
export function snapshotFate(inputs: SnapshotInputs): SnapshotFate {
  const { header, topic, start } = inputs;
  const canRebuild = start === "kept";
  const isOfTopic = [topic.topicId, ...topic.formerTopicIds].includes(header.topicId);
  if (!isOfTopic || header.foldVersion !== inputs.foldVersion) return { action: "rebuild" };
  const mismatch = mismatchOf(inputs);
  if (mismatch === undefined) {
    if (!canRebuild) return { action: "resume" };
    if (inputs.hasTwin || header.isInherited) return { action: "rebuild" };
    return { action: inputs.isForeign ? "replace" : "resume" };
  }
  if (canRebuild) return { action: "rebuild", mismatch };
  if (inputs.isAccepted) return { action: "resume", mismatch };
  const isGivenUp = start === "expired" && mismatch === inputs.states;
  return { action: isGivenUp ? "rebuild" : "refuse", mismatch };
}

/** The partitions of which a snapshot has records. */
export function foldedPartitions({ positions }: ViewHeader): readonly number[] {
  return [...positions.keys()].filter((partition) => positions.get(partition) !== 0);
}

function mismatchOf({ header, topic, partitions, states }: SnapshotInputs): Mismatch | undefined {
  const isUnread = (partition: number): boolean => partitions?.includes(partition) === false;
  if (foldedPartitions(header).some(isUnread)) return "other-partitions";
  const { topicId, origin = topic.origin } = header;
  if (topicId !== topic.topicId || origin !== topic.origin) return "restored";
  return states === "exact" ? undefined : states;
}
