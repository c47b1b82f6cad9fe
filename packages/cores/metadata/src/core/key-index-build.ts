import { shape, type Shaped } from "@stratalog/base";
import { counterShape } from "./fields.ts";
import { type TopicConfigOverrides, wantsKeyIndex } from "./topic-config.ts";

/** A record whose key the SDK would have put into another partition. */
export const misplacedKeyShape = shape.exact({
  /** Its beginning, as text. */
  key: shape.text,
  partition: counterShape,
  offset: counterShape,
  rightPartition: counterShape,
});
export type MisplacedKeyImage = Shaped<typeof misplacedKeyShape>;

/** The latest time that `index.keys` was turned on for an existing topic. */
export const keyIndexBuildShape = shape.exact({
  /** Grows with each build. Reports and files of an earlier one do not count. */
  number: shape.integer(1),
  /** The partitions whose leaders have not read all their records yet. */
  waitingFor: shape.list(counterShape),
  /** Why the build has failed. */
  misplaced: shape.optional(misplacedKeyShape),
});
export type KeyIndexBuild = Shaped<typeof keyIndexBuildShape>;

/** "failed" is "off" with a reason. */
export type KeyIndexState = "off" | "building" | "ready" | "failed";

/** A topic that was created with an index has no build, and is ready at once. */
export function keyIndexState(topic: {
  readonly config: TopicConfigOverrides;
  readonly keyIndexBuild?: KeyIndexBuild;
}): KeyIndexState {
  const { waitingFor = [], misplaced } = topic.keyIndexBuild ?? {};
  if (wantsKeyIndex(topic.config)) return waitingFor.length > 0 ? "building" : "ready";
  return misplaced === undefined ? "off" : "failed";
}
