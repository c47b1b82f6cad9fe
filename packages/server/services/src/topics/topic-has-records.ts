import { type Backoff, type Clock, CodedError, retry, type Timers } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import type { Leaders } from "../ports/cluster.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";

const BACKOFF: Backoff = { firstMs: 10, maxMs: 200 };
/** A leader that is silent for longer may have a successor. */
const ANSWER_MS = 2_000;

interface Sources {
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly contents: PartitionContents;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Asks the leaders of a topic's partitions until `deadlineMs` on the monotonic clock. */
export function topicHasRecords(
  { leaders, contents, clock, timers }: Sources,
  { name, partitions }: TopicImage,
  deadlineMs: number,
): Promise<boolean> {
  const ask = async (): Promise<boolean> => {
    const timeoutMs = Math.ceil(Math.max(1, Math.min(ANSWER_MS, deadlineMs - clock.monotonicMs())));
    const groups = partitions.map(({ group }) => group);
    const byLeader = Map.groupBy(groups, (group) => leaders.leaderOf(group)?.leader);
    const answers = await Promise.all(
      Array.from(byLeader, async ([leader, led]) => {
        if (leader === undefined) return undefined;
        return await contents.hasRecords(leader, led, { timeoutMs }).catch(() => undefined);
      }),
    );
    if (answers.includes(true)) return true;
    if (!answers.includes(undefined)) return false;
    const message = `cannot tell whether topic ${name} has records, because a partition has no leader`;
    throw new CodedError("LEADER_NOT_AVAILABLE", message, { details: { topic: name } });
  };
  const deadline = { clock, atMs: deadlineMs };
  return retry(ask, { timers, backoff: BACKOFF, deadline, shouldRetry: () => true });
}
