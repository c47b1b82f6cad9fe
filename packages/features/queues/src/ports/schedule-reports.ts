import type { ScheduleStatus } from "../core/schedules/schedule.ts";
import type { UsedTimes } from "../core/schedules/used-times.ts";

/** The schedules of one partition. Only the leader serves them, and fails as `PartitionQueues` does. */
export interface ScheduleReports {
  /**
   * Reports on a queue's schedules, after handling the times that are due. Once it has resolved, no
   * leader of the partition acts on metadata that is older than the query's revision.
   */
  describe(queue: number, query: ScheduleQuery): Promise<readonly ScheduleReport[]>;
  /** How many of a queue's schedules cannot add their job. Undefined if none runs on this replica. */
  failingCount(queue: number): number | undefined;
}

export interface ScheduleQuery {
  /** The call fails with LEADER_NOT_AVAILABLE while the leader's metadata is older. */
  readonly revision: number;
  /** Asks for one schedule, which may have been removed. Default: all that exist. */
  readonly name?: string | undefined;
}

export interface ScheduleReport {
  readonly name: string;
  /** Undefined if the partition does not have the schedule. */
  readonly status?: ScheduleStatus | undefined;
  /** Only in the response to a query by name. */
  readonly usedTimes?: UsedTimes | undefined;
}
