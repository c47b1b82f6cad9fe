import { present } from "@stratalog/base";
import { PartitionReplica, type PartitionReplicaOptions } from "@stratalog/partition";
import type { QueueOptions } from "./queue-leader.ts";
import { QueuePart } from "./queue-part.ts";

/** Opens a replica of a partition that can have queues. */
export async function openWithQueues(
  options: PartitionReplicaOptions,
  queueOptions: QueueOptions,
): Promise<{ readonly replica: PartitionReplica; readonly queues: QueuePart }> {
  let part: QueuePart | undefined;
  const replica = await PartitionReplica.open({
    ...options,
    parts: [...(options.parts ?? []), (context) => (part = new QueuePart(context, queueOptions))],
  });
  const queues = present(part, "the queues of an opened replica");
  queues.attach(replica);
  return { replica, queues };
}
