import { accept, type Done, shape, type Shaped } from "@stratalog/base";
import { counterShape, topicIdShape } from "../fields.ts";
import { type MetadataImage, storedTopic, type TopicImage } from "../image.ts";
import { keyIndexState, misplacedKeyShape } from "../key-index-build.ts";
import type { MetadataRecord } from "../records.ts";
import { type TopicConfigOverrides, wantsKeyIndex } from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";

/** A broker tells how the build of a key index has ended in partitions that it leads. */
export const reportKeyIndexShape = shape.object({
  topicId: topicIdShape,
  build: shape.integer(1),
  /** These have no misplaced key. */
  partitions: shape.list(counterShape),
  misplaced: shape.optional(misplacedKeyShape),
});
export type ReportKeyIndex = Shaped<typeof reportKeyIndexShape>;

/** The record that begins a build, when new settings turn a topic's key index on. */
export function beginKeyIndex(
  topic: TopicImage,
  config: TopicConfigOverrides,
): readonly MetadataRecord[] {
  if (wantsKeyIndex(topic.config) || !wantsKeyIndex(config)) return [];
  const number = (topic.keyIndexBuild?.number ?? 0) + 1;
  const build = { number, waitingFor: [...topic.partitions.keys()] };
  return [{ type: "key-index-build-changed", topicId: topic.topicId, build }];
}

/** A misplaced key turns the index off again. A report about another build changes nothing. */
export function handleReportKeyIndex(
  image: MetadataImage,
  { topicId, build: number, partitions, misplaced }: ReportKeyIndex,
): CommandResult<Done> {
  const topic = storedTopic(image, topicId);
  if (topic?.keyIndexBuild?.number !== number || keyIndexState(topic) !== "building") {
    return accept([], {});
  }
  const type = "key-index-build-changed";
  if (misplaced !== undefined) {
    const { "index.keys": _, ...config } = topic.config;
    const build = { number, waitingFor: [], misplaced };
    return accept(
      [
        { type: "topic-config-changed", topicId, config },
        { type, topicId, build },
      ],
      {},
    );
  }
  const before = topic.keyIndexBuild.waitingFor;
  const done = new Set(partitions);
  const waitingFor = before.filter((partition) => !done.has(partition));
  if (waitingFor.length === before.length) return accept([], {});
  return accept([{ type, topicId, build: { number, waitingFor } }], {});
}
