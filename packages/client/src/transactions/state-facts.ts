import { basisIn, present } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import {
  type InputFacts,
  type StatesFacts,
  type StatesPosition,
  sumOf,
  topicIdOf,
} from "./core/states-verdict.ts";

/** One partition number of a transform's inputs. */
interface GroupSite {
  readonly group: string;
  readonly partition: number;
  readonly inputTopics: readonly string[];
  readonly signal: AbortSignal;
}

/** The same, once the topics are known. */
export interface StatesSite extends GroupSite {
  /** The topic of the states. */
  readonly own: KnownTopic;
  /** The inputs, in their order. */
  readonly known: readonly KnownTopic[];
  readonly from: ConsumerSettings["from"];
}

/** What the group has committed in one input. */
export interface InputOffset {
  readonly offset: number | undefined;
  readonly metadata: string;
}

/** The group's offsets in that partition of each topic, once no transaction has any of them. */
export async function committedOffsets(
  cluster: Cluster,
  { group, partition, inputTopics, signal }: GroupSite,
): Promise<readonly InputOffset[]> {
  const partitions = inputTopics.map((topic) => ({ topic, partition }));
  const { committed, metadata } = await fetchStored(cluster, group, { partitions, signal });
  return partitions.map(partitionName).map((name) => {
    return { offset: committed.get(name), metadata: metadata.get(name) ?? "" };
  });
}

/** Whether the group has committed since `offsets`, so that states may only seem to be ahead. */
export async function hasCommitted(
  cluster: Cluster,
  site: GroupSite,
  offsets: readonly InputOffset[],
): Promise<boolean> {
  const later = await committedOffsets(cluster, site);
  return later.some(({ metadata }, at) => metadata !== offsets[at]?.metadata);
}

/**
 * Looks up what `judgeStates` needs beside the offsets and the position. `starts` has the places
 * that the consumer has chosen in the inputs, which count where the group has no offset.
 */
export async function findFacts(
  cluster: Cluster,
  site: StatesSite,
  found: {
    readonly offsets: readonly InputOffset[];
    readonly position: StatesPosition;
    readonly starts?: readonly number[];
  },
): Promise<StatesFacts> {
  const { partition, own, known, signal } = site;
  const { offsets, position, starts } = found;
  const offsetsAt = (at: "earliest" | "latest") =>
    listOffsets(
      cluster,
      known.map(({ name }) => ({ topic: name, partition, at })),
      signal,
    );
  const [firsts, ends] = await Promise.all([offsetsAt("earliest"), offsetsAt("latest")]);
  const inputs = known.map((topic, at): InputFacts => {
    const { offset, metadata } = present(offsets[at], "the offset of an input");
    const first = firsts[at]?.offset ?? 0;
    return {
      topic: topic.name,
      origin: topic.origin,
      topicIds: idsOf(topic),
      first,
      end: ends[at]?.offset ?? 0,
      next: offset ?? starts?.[at] ?? first,
      isCommitted: offset !== undefined,
      basis: basisIn(metadata),
    };
  });
  const isInput = (name: string): boolean => inputs.some(({ topic }) => topic === name);
  const isComplete =
    position.inputs?.every(({ topic }) => isInput(topic)) ??
    sumOf(inputs.flatMap(({ basis }) => basis ?? [])) >= (position.offsetSum ?? 0);
  // All offsets of a group are many, so they are fetched only if the states have had other inputs.
  const leftOut = (isComplete ? [] : await offsetsOfGroup(cluster, site.group, signal)).flatMap(
    ({ topic, ...each }) => {
      const basis = each.partition === partition ? basisIn(each.metadata) : undefined;
      const isOwn = basis !== undefined && idsOf(own).includes(topicIdOf(basis.states));
      return isOwn && !isInput(topic) ? { topic, basis } : [];
    },
  );
  const from = site.from === undefined || site.from === "earliest" ? site.from : "elsewhere";
  return { origin: own.origin, position, from, inputs, leftOut };
}

/** Every offset that a group has committed. */
export async function offsetsOfGroup(cluster: Cluster, groupId: string, signal: AbortSignal) {
  const call = { method: "fetchOffsets", request: { groupId }, signal } as const;
  return (await callCoordinator(cluster, groupId, call)).offsets;
}

function idsOf({ topicId, formerTopicIds }: KnownTopic): readonly string[] {
  return [topicId, ...formerTopicIds];
}
