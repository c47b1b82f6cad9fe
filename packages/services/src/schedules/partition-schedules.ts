import { present } from "@stratalog/base";
import type { ScheduleImage, TopicImage } from "@stratalog/metadata";
import type { PartitionSchedules, ScheduleDefinition } from "@stratalog/queues";
import { jobOfImage } from "./job-image.ts";

/** A leader keeps what it has computed for a definition as long as it gets the same object. */
const definitions = new WeakMap<ScheduleImage, ScheduleDefinition>();

/** What one partition must know of its topic's schedules. */
export function partitionSchedulesOf(topic: TopicImage, partition: number): PartitionSchedules {
  const all = [...(topic.schedules?.byKey.values() ?? [])];
  const own = all.filter((schedule) => schedule.partition === partition);
  return {
    revision: topic.schedules?.revision ?? 0,
    schedules: own.map((schedule) => definitionOf(topic, schedule)),
  };
}

function definitionOf({ queues }: TopicImage, schedule: ScheduleImage): ScheduleDefinition {
  const known = definitions.get(schedule);
  if (known !== undefined) return known;
  const queue = queues?.find(({ number }) => number === schedule.queue);
  const queueName = present(queue, "the queue of a schedule").name;
  const definition = { ...schedule, queueName, job: jobOfImage(schedule.job) };
  definitions.set(schedule, definition);
  return definition;
}
