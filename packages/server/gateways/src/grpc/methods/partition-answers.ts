import type { Input, OffsetAnswer } from "@stratalog/protocol";

interface PartitionAnswers {
  readonly answers?:
    | readonly Input<Pick<OffsetAnswer, "topic" | "partition" | "error">>[]
    | undefined;
}

/**
 * The leader to which a response about a single partition points. A response about several has
 * none, even if they share a leader, so that success does not depend on where they are placed.
 */
export function leaderOfOnlyPartition({ answers = [] }: PartitionAnswers): number | undefined {
  const [first] = answers;
  const isRefused = answers.every(
    ({ topic, partition, error }) =>
      topic === first?.topic &&
      partition === first?.partition &&
      // A refusal without a hint may follow an effect.
      error?.code === "NOT_LEADER" &&
      error.leader?.brokerId !== undefined,
  );
  return isRefused ? first?.error?.leader?.brokerId : undefined;
}
