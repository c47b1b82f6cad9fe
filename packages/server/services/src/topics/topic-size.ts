import type { TopicImage } from "@stratalog/metadata";
import type { Leaders } from "../ports/cluster.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";

/** The plain size of one copy of a topic. Undefined if a leader is unknown, or does not answer. */
export async function topicSizeBytes(
  sources: { readonly leaders: Pick<Leaders, "leaderOf">; readonly contents: PartitionContents },
  { partitions }: TopicImage,
  timeoutMs: number,
): Promise<number | undefined> {
  const { leaders, contents } = sources;
  const groups = partitions.map(({ group }) => group);
  const byLeader = Map.groupBy(groups, (group) => leaders.leaderOf(group)?.leader);
  const sizes = await Promise.all(
    Array.from(byLeader, async ([leader, led]) => {
      if (leader === undefined) return undefined;
      return await contents.sizeBytes(leader, led, { timeoutMs }).catch(() => undefined);
    }),
  );
  const known = sizes.filter((bytes) => bytes !== undefined);
  return known.length < sizes.length ? undefined : known.reduce((sum, bytes) => sum + bytes, 0);
}
