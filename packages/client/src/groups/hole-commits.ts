import type { PartitionPosition } from "./core/positions.ts";
import { groupByTopic, partitionName } from "../core/topic-partition.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import type { Committer } from "./committer.ts";
import type { PartitionTable } from "./partition-table.ts";

/**
 * Moves the offsets of a consumer with manual commits past the holes that aborted transactions
 * leave. The application gets no record there that it could commit, so the group's lag would stay.
 * No record is passed that the application has not committed.
 */
export async function commitPastHoles(
  table: PartitionTable,
  committer: Committer,
  signal: AbortSignal,
): Promise<void> {
  const { cluster, groupId } = committer;
  const isDue = (position: PartitionPosition): boolean =>
    position.isBehindHole && table.get(position) === position;
  const due = table.positions().filter(isDue);
  if (due.length === 0 || committer.isBusy) return;
  // The stored offsets have the application's metadata, which the commit must keep.
  const request = { groupId, partitions: groupByTopic(due) };
  const response = await callCoordinator(cluster, groupId, {
    method: "fetchOffsets",
    request,
    signal,
  });
  // A plain commit would replace what the application is committing just now.
  if (committer.isBusy) return;
  const stored = new Map(response.offsets.map((each) => [partitionName(each), each]));
  const moves = due.filter(isDue).flatMap((position) => {
    const { offset = -1, metadata = "" } = stored.get(partitionName(position)) ?? {};
    if (offset !== position.committed) return [];
    const { topic, partition, passed } = position;
    return [{ position, next: { topic, partition, offset: passed, metadata } }];
  });
  await committer.commit(
    moves.map(({ next }) => next),
    signal,
  );
  for (const { position, next } of moves) position.markCommitted(next.offset);
}
