import { accept, formatBytes, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import { counterShape, partitionShape, topicIdShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import {
  SCHEDULE_LIMITS,
  scheduledJobBytes,
  type ScheduledJobImage,
  scheduleFields,
  type ScheduleImage,
} from "../schedules/schedule-image.ts";
import {
  findSchedule,
  schedulesOf,
  type TopicSchedules,
  withoutSchedule,
} from "../schedules/topic-schedules.ts";
import { scheduleTotals } from "../topic-totals.ts";
import type { CommandResult } from "./command-result.ts";

/** Creates or replaces a schedule. An existing one keeps its partition unless its key changes. */
export const setScheduleShape = shape.object({
  topicId: topicIdShape,
  schedule: shape.object(scheduleFields),
  /** The revision at which the caller collected `usedTimes` from the vacated partitions, or 0. */
  collectedRevision: counterShape,
});

export const scheduleSetShape = shape.object({
  revision: counterShape,
  partition: partitionShape,
  /**
   * Unless this is empty, the schedule is not set yet. These partitions may have run a schedule of
   * the same name, so the caller must collect their used times and send the command again.
   */
  collectFrom: shape.list(partitionShape),
});
export type ScheduleSet = Shaped<typeof scheduleSetShape>;

export const removeScheduleShape = shape.object({
  topicId: topicIdShape,
  queue: shape.integer(1),
  name: shape.text,
});

export const scheduleRemovedShape = shape.object({
  revision: counterShape,
  wasFound: shape.flag,
  /** The partitions that may still fire the schedule until they know `revision`. */
  partitions: shape.list(partitionShape),
});
export type ScheduleRemoved = Shaped<typeof scheduleRemovedShape>;

type WantedSchedule = Shaped<typeof setScheduleShape>["schedule"];

/** An unchanged definition adds no record, so the command can be repeated. */
export function handleSetSchedule(
  image: MetadataImage,
  { topicId, schedule: wanted, collectedRevision }: Shaped<typeof setScheduleShape>,
): CommandResult<ScheduleSet> {
  const { queue, name, partition } = wanted;
  const schedules = schedulesAt(image, { topicId, queue });
  if ("code" in schedules) return schedules;
  const before = findSchedule(schedules, wanted);
  if (before !== undefined && hasSameTiming(before, wanted) && isSameJob(before.job, wanted.job)) {
    return accept([], {
      revision: schedules.revision,
      partition: before.partition,
      collectFrom: [],
    });
  }
  const refusal = refuseOverLimit(image, schedules, wanted);
  if (refusal !== undefined) return refusal;
  if (before !== undefined && needsMove(before, wanted)) {
    const removal = { type: "schedule-removed", topicId, queue, name } as const;
    return accept([removal], collection(withoutSchedule(schedules, wanted), partition));
  }
  if (before === undefined && collectedRevision < schedules.vacatedRevision) {
    const response = collection(schedules, partition);
    if (response.collectFrom.length > 0) return accept([], response);
  }
  const revision = schedules.revision + 1;
  const schedule = changedSchedule(before, wanted, revision);
  const response = { revision, partition: schedule.partition, collectFrom: [] };
  return accept([{ type: "schedule-set", topicId, schedule }], response);
}

/** A schedule that is gone is no error, so the command can be repeated. */
export function handleRemoveSchedule(
  image: MetadataImage,
  { topicId, queue, name }: Shaped<typeof removeScheduleShape>,
): CommandResult<ScheduleRemoved> {
  const schedules = schedulesAt(image, { topicId, queue });
  if ("code" in schedules) return schedules;
  const { revision, vacated, vacatedRevision } = schedules;
  const found = findSchedule(schedules, { queue, name });
  // An earlier attempt may have removed the schedule without reaching its partition.
  if (found === undefined) {
    return accept([], { revision: vacatedRevision, wasFound: false, partitions: vacated });
  }
  const response = { revision: revision + 1, wasFound: true, partitions: [found.partition] };
  return accept([{ type: "schedule-removed", topicId, queue, name }], response);
}

function schedulesAt(
  image: MetadataImage,
  { topicId, queue }: Omit<Shaped<typeof removeScheduleShape>, "name">,
): TopicSchedules | Refusal {
  const topic = image.topics.get(topicId);
  if (topic?.queues?.some(({ number }) => number === queue) !== true) {
    return refuse("QUEUE_NOT_FOUND", "the queue has been deleted");
  }
  return schedulesOf(topic);
}

function collection(
  { revision, vacated }: TopicSchedules,
  partition: ScheduleImage["partition"],
): ScheduleSet {
  return { revision, partition, collectFrom: vacated.filter((other) => other !== partition) };
}

function changedSchedule(
  before: ScheduleImage | undefined,
  wanted: WantedSchedule,
  revision: number,
): ScheduleImage {
  if (before === undefined)
    return { ...wanted, createdRevision: revision, timingRevision: revision };
  if (hasSameTiming(before, wanted)) return { ...before, job: wanted.job };
  const { partition, usedTimes, createdRevision } = before;
  return { ...wanted, partition, usedTimes, createdRevision, timingRevision: revision };
}

function needsMove(before: ScheduleImage, { job, partition }: WantedSchedule): boolean {
  return job.key !== undefined && job.key !== before.job.key && partition !== before.partition;
}

function hasSameTiming({ timing: a }: WantedSchedule, { timing: b }: WantedSchedule): boolean {
  if (a.type === "every") return b.type === "every" && a.everyMs === b.everyMs;
  return b.type === "cron" && a.cron === b.cron && a.timeZone === b.timeZone;
}

function isSameJob(a: ScheduledJobImage, b: ScheduledJobImage): boolean {
  if (a.key !== b.key || a.value !== b.value || a.headers.length !== b.headers.length) return false;
  return a.headers.every(
    ({ key, value }, index) => key === b.headers[index]?.key && value === b.headers[index].value,
  );
}

function refuseOverLimit(
  image: MetadataImage,
  schedules: TopicSchedules,
  wanted: WantedSchedule,
): Refusal | undefined {
  const { perQueue, perCluster, clusterJobBytes } = SCHEDULE_LIMITS;
  const replaced = findSchedule(schedules, wanted);
  const queueCount = schedules.totals.countByQueue.get(wanted.queue) ?? 0;
  if (replaced === undefined && queueCount >= perQueue) {
    return refuse("INVALID_REQUEST", `a queue can have ${perQueue} schedules; remove one first`);
  }
  const { count, jobBytes } = scheduleTotals(image.topics);
  if (replaced === undefined && count >= perCluster) {
    return refuse(
      "INVALID_REQUEST",
      `a cluster can have ${perCluster} schedules; remove one first`,
    );
  }
  const freedBytes = replaced === undefined ? 0 : scheduledJobBytes(replaced.job);
  if (jobBytes - freedBytes + scheduledJobBytes(wanted.job) <= clusterJobBytes) return undefined;
  return refuse(
    "INVALID_REQUEST",
    `the jobs of all schedules in a cluster can have ${formatBytes(clusterJobBytes)} together; ` +
      "remove a schedule, or use smaller values",
  );
}
