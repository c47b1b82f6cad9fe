import { CodedError } from "@stratalog/base";
import type { PartitionKeys } from "@stratalog/key-index";
import type { TopicImage } from "@stratalog/metadata";
import type { PartDefinition, ProduceRequest } from "@stratalog/partition";
import { type QueuePart, type ScheduleOptions, SchedulePart } from "@stratalog/queues";
import { followSchedules } from "@stratalog/services";

/** The options that the schedules of all partitions on a broker share. */
export type SharedScheduleOptions = Pick<ScheduleOptions, "timers" | "onTimes">;

/** The other parts of the same replica that schedules use. */
export interface ScheduleNeighbours {
  readonly queues: QueuePart;
  readonly keys: Pick<PartitionKeys, "produce">;
}

interface CurrentReplica {
  readonly topic: () => TopicImage;
  readonly isImporting: () => boolean;
  readonly parts: () => ScheduleNeighbours;
}

/** The schedules of a replica. Their jobs pass the key index, as those of producers do. */
export function defineSchedulePart(
  options: SharedScheduleOptions,
  partition: number,
  { topic, isImporting, parts }: CurrentReplica,
): PartDefinition<SchedulePart> {
  const produce = (request: ProduceRequest) => {
    if (!isImporting()) return parts().keys.produce(request);
    // A job would take the offset of a record that is still to be imported.
    const message = `topic ${topic().name} accepts no jobs until its import has finished`;
    return Promise.reject(new CodedError("INVALID_REQUEST", message));
  };
  const queues = (): QueuePart => parts().queues;
  const isResting = (): boolean => topic().deletion !== undefined;
  const settingsOf = followSchedules(partition);
  return {
    create: (context) => new SchedulePart(context, { ...options, queues, produce, isResting }),
    settings: () => settingsOf(topic()),
  };
}
