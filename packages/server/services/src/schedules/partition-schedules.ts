import { PersistentMap, present } from "@stratalog/base";
import { type ScheduleImage, schedulesOf, type TopicImage } from "@stratalog/metadata";
import { type PartitionSchedules, type ScheduleDefinition, scheduleKey } from "@stratalog/queues";
import { jobOfImage } from "./job-image.ts";

const NO_DEFINITIONS = PersistentMap.empty<string, ScheduleDefinition>();
/** A leader keeps what it has computed for a definition as long as it gets the same object. */
const definitions = new WeakMap<ScheduleImage, ScheduleDefinition>();

/**
 * Makes a function that returns what one partition must know of its topic's schedules. Each call
 * reads only the schedules that have changed since the previous one.
 */
export function followSchedules(partition: number): (topic: TopicImage) => PartitionSchedules {
  let seen = schedulesOf({}).byKey;
  let schedules = NO_DEFINITIONS;
  return (topic) => {
    const { revision, byKey } = schedulesOf(topic);
    for (const [key, schedule] of byKey.changesSince(seen)) {
      const ownKey = scheduleKey(schedule ?? present(seen.get(key), "a removed schedule"));
      schedules =
        schedule?.partition === partition
          ? schedules.with(ownKey, definitionOf(topic, schedule))
          : schedules.without(ownKey);
    }
    seen = byKey;
    return { revision, schedules };
  };
}

function definitionOf({ queues }: TopicImage, schedule: ScheduleImage): ScheduleDefinition {
  return definitions.getOrInsertComputed(schedule, () => {
    const queue = queues?.find(({ number }) => number === schedule.queue);
    const queueName = present(queue, "the queue of a schedule").name;
    return { ...schedule, queueName, job: jobOfImage(schedule.job) };
  });
}
