import { type PartitionNumber, PersistentMap, present } from "@stratalog/base";
import type { QueueImage } from "../queue-image.ts";
import { scheduledJobBytes, type ScheduleImage } from "./schedule-image.ts";

/** The schedules of a topic's queues. */
export interface TopicSchedules {
  /** Grows with every change, so that a partition can recognise a leader with stale metadata. */
  readonly revision: number;
  /** The partitions from which a schedule was ever removed. They remember the times that it used. */
  readonly vacated: readonly PartitionNumber[];
  /** The revision of the last removal. */
  readonly vacatedRevision: number;
  readonly byKey: PersistentMap<string, ScheduleImage>;
  /** Derived from `byKey`, so that checking a limit reads no schedule. It is not stored. */
  readonly totals: ScheduleTotals;
}

interface ScheduleTotals {
  readonly jobBytes: number;
  readonly countByQueue: ReadonlyMap<number, number>;
}

type ScheduleAddress = Pick<ScheduleImage, "queue" | "name">;

const NO_SCHEDULES: TopicSchedules = {
  revision: 0,
  vacated: [],
  vacatedRevision: 0,
  byKey: PersistentMap.empty(),
  totals: { jobBytes: 0, countByQueue: new Map() },
};

export function schedulesOf(topic: { readonly schedules?: TopicSchedules }): TopicSchedules {
  return topic.schedules ?? NO_SCHEDULES;
}

export function findSchedule(
  { byKey }: TopicSchedules,
  address: ScheduleAddress,
): ScheduleImage | undefined {
  return byKey.get(keyOf(address));
}

/** The schedules of one queue, by name. */
export function schedulesOfQueue({ byKey }: TopicSchedules, queue: number): ScheduleImage[] {
  const own = [...byKey.values()].filter((schedule) => schedule.queue === queue);
  return own.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

export function withSchedule(before: TopicSchedules, schedule: ScheduleImage): TopicSchedules {
  const byKey = before.byKey.with(keyOf(schedule), schedule);
  const replaced = findSchedule(before, schedule);
  const others = replaced === undefined ? before.totals : counted(before.totals, replaced, -1);
  return { ...before, revision: before.revision + 1, byKey, totals: counted(others, schedule, 1) };
}

export function withoutSchedule(before: TopicSchedules, address: ScheduleAddress): TopicSchedules {
  const removed = present(findSchedule(before, address), "the removed schedule");
  const revision = before.revision + 1;
  return {
    revision,
    vacated: [...new Set([...before.vacated, removed.partition])],
    vacatedRevision: revision,
    byKey: before.byKey.without(keyOf(address)),
    totals: counted(before.totals, removed, -1),
  };
}

/** Drops the schedules of deleted queues. */
export function withOnlyQueues(
  before: TopicSchedules,
  queues: readonly QueueImage[],
): TopicSchedules {
  const numbers = new Set(queues.map(({ number }) => number));
  const kept = [...before.byKey.entries()].filter(([, { queue }]) => numbers.has(queue));
  if (kept.length === before.byKey.size) return before;
  const totals = kept.reduce((sum, [, each]) => counted(sum, each, 1), NO_SCHEDULES.totals);
  return { ...before, revision: before.revision + 1, byKey: PersistentMap.of(kept), totals };
}

function counted(
  before: ScheduleTotals,
  { queue, job }: ScheduleImage,
  sign: 1 | -1,
): ScheduleTotals {
  const count = (before.countByQueue.get(queue) ?? 0) + sign;
  const countByQueue = new Map(before.countByQueue).set(queue, count);
  if (count === 0) countByQueue.delete(queue);
  return { jobBytes: before.jobBytes + sign * scheduledJobBytes(job), countByQueue };
}

function keyOf({ queue, name }: ScheduleAddress): string {
  return `${queue}/${name}`;
}
