import { eventually } from "../../test/kit/waits/eventually.ts";
import { type Trial, times } from "./trial.ts";

const [topic, group] = ["orders", "billing"];

/** A group of `size` members, with two partitions for each. */
export async function measureMembers(trial: Trial, size: number): Promise<void> {
  await trial.cluster.startAll();
  const log = trial.connect();
  await log.admin().createTopic({ name: topic, partitions: 2 * size });
  await measureKafkaMembers(trial, size);

  const members = times(size, () => log.consumer({ group, topics: [topic], from: "earliest" }));
  const readPartitions = new Set<number>();
  await trial.step("all join", () => {
    for (const member of members) {
      void member.run({ handler: ({ partition }) => void readPartitions.add(partition) });
    }
    const isEven = (): boolean => members.every(({ assignment }) => assignment.length === 2);
    return eventually("each member has two partitions", isEven);
  });

  await trial.cluster.broker((await log.admin().describeGroup(group)).coordinator).kill();
  await trial.step("the coordinator is killed; each reads and commits", async () => {
    const records = times(2 * size, (partition) => ({ partition, value: "v" }));
    await log.producer().sendBatch({ topic, records });
    await eventually("each partition is read", () => readPartitions.size === records.length);
    await Promise.all(members.map((member) => member.commit()));
  });
  await trial.step("all leave", () => Promise.all(members.map((member) => member.close())));
}

async function measureKafkaMembers(trial: Trial, size: number): Promise<void> {
  const members = times(size, () => trial.kafka().consumer({ groupId: "shipping" }));
  const partitionCounts = times(size, () => 0);
  await trial.step("all join, with kafkajs", async () => {
    const starts = members.map(async (member, index) => {
      member.on(member.events.GROUP_JOIN, ({ payload }) => {
        partitionCounts[index] = payload.memberAssignment[topic]?.length ?? 0;
      });
      await member.subscribe({ topics: [topic] });
      await member.run({ eachMessage: () => Promise.resolve() });
    });
    await Promise.all(starts);
    const isEven = (): boolean => partitionCounts.every((count) => count === 2);
    await eventually("each member has two partitions", isEven);
  });
  await Promise.all(members.map((member) => member.disconnect()));
}
