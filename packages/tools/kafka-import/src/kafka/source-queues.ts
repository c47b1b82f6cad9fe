import {
  describeShareGroupOffsetsApi,
  KAFKA_ERRORS,
  listGroupsApi,
} from "@stratalog/kafka-protocol";
import { matchesAny } from "../core/selection.ts";
import {
  labelOf,
  type SourceQueue,
  type SourceRange,
  type SourceView,
} from "../core/source-info.ts";
import { checkErrorCode } from "./kafka-failure.ts";
import type { SourceCluster } from "./source-cluster.ts";
import { ignoreRefusal } from "./source-topics.ts";

type Ranges = ReadonlyMap<string, SourceRange>;
type FoundQueue = Omit<SourceQueue, "isExcluded">;

/** The queues on these topics, and those whose topic the source does not report, sorted by name. */
export async function sourceQueues(
  source: SourceCluster,
  { brokerIds }: SourceView,
  wanted: {
    readonly topics: ReadonlySet<string>;
    readonly ranges: Ranges;
    readonly excluded: readonly string[] | undefined;
  },
): Promise<readonly SourceQueue[]> {
  const { topics, ranges, excluded } = wanted;
  const queues: FoundQueue[] = [];
  const asking = brokerIds.map(async (brokerId) => {
    const listed = await source.call(brokerId, listGroupsApi, {});
    checkErrorCode(listed.errorCode, "to list its groups");
    for (const { groupId, protocolType } of listed.groups) {
      if (protocolType === "share")
        queues.push(...(await queuesOf(source, brokerId, groupId, ranges)));
    }
  });
  await Promise.all(asking);
  return queues
    .filter(({ topic }) => topic === undefined || topics.has(topic))
    .map((queue) => ({ ...queue, isExcluded: matchesAny(excluded, queue.name) }))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** A share group has one queue on each of its topics. */
async function queuesOf(
  source: SourceCluster,
  brokerId: number,
  name: string,
  ranges: Ranges,
): Promise<readonly FoundQueue[]> {
  const request = { groups: [{ groupId: name, topics: null }] };
  const asking = source.call(brokerId, describeShareGroupOffsetsApi, request);
  const [group] = (await asking.catch(ignoreRefusal))?.groups ?? [];
  if (group?.errorCode !== KAFKA_ERRORS.NONE) {
    return [{ name, topic: undefined, unfinishedCount: undefined }];
  }
  return group.topics.map(({ topicName: topic, partitions }) => {
    const lags = partitions.map(({ partitionIndex: partition, errorCode, startOffset, lag }) => {
      const range = ranges.get(labelOf({ topic, partition }));
      if (lag >= 0 || errorCode !== KAFKA_ERRORS.NONE || range === undefined) return lag;
      // The first version of this request has no lag.
      return Math.max(0, range.endOffset - Math.max(startOffset, range.startOffset));
    });
    const isKnown = lags.every((lag) => lag >= 0);
    const unfinishedCount = isKnown ? lags.reduce((sum, lag) => sum + lag, 0) : undefined;
    return { name, topic, unfinishedCount };
  });
}
