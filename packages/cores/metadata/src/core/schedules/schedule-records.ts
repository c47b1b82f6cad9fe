import type { TopicImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import {
  schedulesOf,
  schedulesOfQueue,
  type TopicSchedules,
  withoutSchedule,
  withSchedule,
} from "./topic-schedules.ts";

export type ScheduleRecord = Extract<MetadataRecord, { readonly type: `schedule-${string}` }>;

/** A topic's schedules after one record. */
export function replaySchedules(topic: TopicImage, record: ScheduleRecord): TopicSchedules {
  const before = schedulesOf(topic);
  if (record.type === "schedule-set") return withSchedule(before, record.schedule);
  if (record.type === "schedule-removed") return withoutSchedule(before, record);
  const { revision, vacated, vacatedRevision } = record;
  return { ...before, revision, vacated, vacatedRevision };
}

/** The records that restore a topic's schedules from a snapshot. */
export function* scheduleRecordsOf(topic: TopicImage): Iterable<ScheduleRecord> {
  const { topicId, queues = [], schedules } = topic;
  if (schedules === undefined) return;
  for (const schedule of queues.flatMap(({ number }) => schedulesOfQueue(schedules, number))) {
    yield { type: "schedule-set", topicId, schedule };
  }
  const { revision, vacated, vacatedRevision } = schedules;
  yield { type: "schedule-counters-set", topicId, revision, vacated, vacatedRevision };
}

/**
 * The records that restart a topic's schedules after a recovery or a restore. A partition may know
 * a later revision than the surviving metadata, so the revision jumps. A partition may also have
 * lost its last runs, so each schedule goes on with its next future time and does not catch up.
 */
export function* restartedSchedules(topic: TopicImage, jump: number): Iterable<ScheduleRecord> {
  const before = schedulesOf(topic);
  const revision = before.revision + jump;
  for (const record of scheduleRecordsOf({ ...topic, schedules: { ...before, revision } })) {
    if (record.type === "schedule-set") {
      const { sinceMs: _, ...schedule } = record.schedule;
      yield { ...record, schedule: { ...schedule, timingRevision: revision } };
    } else {
      yield record;
    }
  }
}
