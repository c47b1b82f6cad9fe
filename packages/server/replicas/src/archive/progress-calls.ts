// The calls by which the controller's leader collects a backup of progress. Each names Raft groups
// or a coordinator, and a broker answers only for those that it leads.
import {
  type BackedUpGroup,
  groupProgressShape,
  partitionEndShape,
  partitionJobsShape,
} from "@stratalog/archive";
import { CodedError, type GroupNumber, shape } from "@stratalog/base";
import { groupShape, isArchived } from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { RunningReplica } from "../hosting/hosting.ts";

const count = shape.integer(0);

export const GROUP_PROGRESS = declareCall({
  method: "progress.groups",
  callers: "members",
  request: jsonBody(shape.object({ partition: count })),
  answer: jsonBody(shape.object({ groups: shape.list(groupProgressShape) })),
});

export const QUEUE_PROGRESS = declareCall({
  method: "progress.queues",
  callers: "members",
  /** No restore will run a job below a `released` offset again. */
  request: jsonBody(
    shape.object({
      group: groupShape,
      released: shape.list(shape.object({ queue: count, offset: count })),
    }),
  ),
  answer: jsonBody(partitionJobsShape),
});

export const PARTITION_ENDS = declareCall({
  method: "progress.ends",
  callers: "members",
  request: jsonBody(
    shape.object({ groups: shape.list(groupShape), producerIds: shape.list(count) }),
  ),
  answer: jsonBody(
    shape.object({
      partitions: shape.list(shape.object({ end: partitionEndShape, archivedOffset: count })),
    }),
  ),
});

/** Where a broker finds the progress that it leads. */
export interface ProgressSources {
  /** The name of the topic whose partitions coordinate the consumer groups. */
  readonly groupsTopic: string;
  /** Returns undefined unless this broker leads that partition of the groups' topic. */
  groupsIn(partition: number): readonly BackedUpGroup[] | undefined;
  replica(group: GroupNumber): RunningReplica | undefined;
}

export function serveProgress(calls: Calls, sources: ProgressSources): void {
  const leaderReplica = (group: GroupNumber): RunningReplica | undefined => {
    const running = sources.replica(group);
    return running?.group.isLeaderReady === true ? running : undefined;
  };
  GROUP_PROGRESS.serve(calls, ({ partition }) => ({
    groups: sources.groupsIn(partition) ?? throwNotLeader(),
  }));
  QUEUE_PROGRESS.serve(calls, ({ group, released }) => {
    const backup = leaderReplica(group)?.replica.queueBackup ?? throwNotLeader();
    if (released.length > 0) backup.release(released);
    return { group, queues: backup.save() };
  });
  PARTITION_ENDS.serve(calls, async ({ groups, producerIds }) => {
    const producers = new Set(producerIds);
    const replicas = groups.flatMap((group) => leaderReplica(group) ?? []);
    return { partitions: await Promise.all(replicas.map((one) => endOf(one, producers))) };
  });
}

async function endOf({ wanted, group, replica }: RunningReplica, producerIds: ReadonlySet<number>) {
  // A deposed leader would leave out the records that its successor has acknowledged.
  if (isArchived(wanted.topic.config)) await group.confirmLeadership();
  const service = replica.service ?? throwNotLeader();
  const { highWatermark: endOffset, archive } = service.describe();
  const producers = (producerIds.size === 0 ? [] : service.describeProducers())
    .filter(({ producerId }) => endOffset > 0 && producerIds.has(producerId))
    .map(({ producerId, lastOffset = endOffset - 1 }) => ({ producerId, lastOffset }));
  const end = { group: group.group, endOffset, producers };
  return { end, archivedOffset: archive?.endOffset ?? 0 };
}

export function throwNotLeader(): never {
  throw new CodedError("NOT_LEADER", "this broker does not lead the partition");
}
