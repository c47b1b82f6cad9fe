import { acceptedStartIn } from "@stratalog/base";
import {
  ACCEPTED_STARTS,
  keepsEveryRecord,
  type TopicConfigOverrides,
  type TopicImage,
} from "@stratalog/metadata";
import type { Leaders } from "../ports/cluster.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";

const ANSWER_MS = 2_000;

interface Sources {
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly contents: PartitionContents;
}

/**
 * The setting that goes with a change which ends a topic's own retention. Views and streams have
 * done without the expired records so far, and would otherwise be refused for them from now on.
 * A leader that does not answer is left out, because the change may have to stop a loss at once.
 */
export async function acceptedLosses(
  { leaders, contents }: Sources,
  { config, partitions }: TopicImage,
  after: TopicConfigOverrides,
  timeoutMs: number,
): Promise<TopicConfigOverrides> {
  if (keepsEveryRecord(config) || !keepsEveryRecord(after)) return {};
  const limits = { timeoutMs: Math.ceil(Math.min(ANSWER_MS, timeoutMs)) };
  const accepted = config[ACCEPTED_STARTS] ?? "";
  const starts = partitions.map(({ partition }) => acceptedStartIn(accepted, partition));
  const byLeader = Map.groupBy(partitions, ({ group }) => leaders.leaderOf(group)?.leader);
  await Promise.allSettled(
    Array.from(byLeader, async ([leader, led]) => {
      if (leader === undefined) return;
      const groups = led.map(({ group }) => group);
      const offsets = await contents.startOffsets(leader, groups, limits);
      for (const [at, { partition }] of led.entries())
        starts[partition] = Math.max(starts[partition] ?? 0, offsets[at] ?? 0);
    }),
  );
  const moved = starts.flatMap((offset, partition) => (offset > 0 ? `${partition}:${offset}` : []));
  return moved.length === 0 ? {} : { [ACCEPTED_STARTS]: moved.join() };
}
