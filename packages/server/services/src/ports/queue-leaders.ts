import type { BrokerId, GroupNumber } from "@stratalog/base";
import type { PartitionQueues, ScheduleReports } from "@stratalog/queues";
import type { ResultLog } from "./result-log.ts";

/** Where a queue begins again. */
export type ResetTarget = number | "earliest" | "latest";

/** What operators do with the queues of one partition. */
export interface OperatedQueues
  extends Pick<
    PartitionQueues,
    "describe" | "peek" | "revive" | "purge" | "endHold" | "cancel" | "cancelJobs" | "get" | "wait"
  > {
  reset(queue: number, to: ResetTarget): Promise<void>;
  readonly schedules: ScheduleReports["describe"];
  /** Only for the partition of a results topic. */
  readonly results: ResultLog;
}

/** Reaches the queues of partitions, on this broker or another. It checks no rights. */
export interface QueueLeaders {
  /** Each call rejects with a CodedError, at the latest after `timeoutMs`. */
  queuesAt(
    leader: BrokerId,
    group: GroupNumber,
    options: { readonly timeoutMs: number },
  ): OperatedQueues;
}
