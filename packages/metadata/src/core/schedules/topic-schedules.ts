import { type PartitionNumber, PersistentMap, present } from "@stratalog/base";
import type { QueueImage } from "../queue-image.ts";
import type { ScheduleImage } from "./schedule-image.ts";

/** The schedules of a topic's queues. */
export interface TopicSchedules {
  /** Grows with every change, so that a partition can recognise a leader with stale metadata. */
  readonly revision: number;
  /** The partitions from which a schedule was ever removed. They remember the times that it used. */
  readonly vacated: readonly PartitionNumber[];
  /** The revision of the last removal. */
  readonly vacatedRevision: number;
  readonly byKey: PersistentMap<string, ScheduleImage>;
}

type ScheduleAddress = Pick<ScheduleImage, "queue" | "name">;

const NO_SCHEDULES: TopicSchedules = {
  revision: 0,
  vacated: [],
  vacatedRevision: 0,
  byKey: PersistentMap.empty(),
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
  return { ...before, revision: before.revision + 1, byKey };
}

export function withoutSchedule(before: TopicSchedules, address: ScheduleAddress): TopicSchedules {
  const { partition } = present(findSchedule(before, address), "the removed schedule");
  const revision = before.revision + 1;
  return {
    revision,
    vacated: [...new Set([...before.vacated, partition])],
    vacatedRevision: revision,
    byKey: before.byKey.without(keyOf(address)),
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
  return { ...before, revision: before.revision + 1, byKey: PersistentMap.of(kept) };
}

function keyOf({ queue, name }: ScheduleAddress): string {
  return `${queue}/${name}`;
}
