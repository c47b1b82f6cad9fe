import assert from "node:assert/strict";
import type { Queue } from "@stratalog/client";
import { crash, start } from "../../test/kit/faults/broker-faults.ts";
import { inBulks, leaderOf, type Scenario } from "./scenario.ts";

const TOPIC = "backlog";
const PLACE_MAX = 2;

/** Takes jobs one by one, and gives the place of the urgent one among them. */
async function placeOfUrgent(queue: Queue): Promise<number> {
  let place = 0;
  for await (const job of queue) {
    await job.done();
    place++;
    if (job.text() === "urgent") break;
    assert(place < PLACE_MAX, `the urgent job is not among the next ${PLACE_MAX}`);
  }
  return place;
}

export const urgent: Scenario = {
  jobCount: 1_000_000,
  async run(stage) {
    const { client, jobCount, say } = stage;
    await client.admin().createQueue({ name: TOPIC, partitions: 1 });
    const queue = client.queue({ name: TOPIC });
    const addUrgent = (): Promise<unknown> => queue.add({ value: "urgent", priority: 9 });
    const take = async (when: string, from = queue): Promise<void> =>
      say(`${when}: the urgent job is number ${await placeOfUrgent(from)}`);

    await inBulks(jobCount, (ids) => queue.addBatch(ids.map((id) => ({ value: `job ${id}` }))));
    await addUrgent();
    await take(`right behind ${jobCount} jobs`);

    await addUrgent();
    const leader = await leaderOf(stage, TOPIC);
    await leader.kill();
    await take("after kill -9 of the leader");
    await start(leader);

    await addUrgent();
    await crash(...stage.cluster.brokers);
    await take("after kill -9 of all brokers");

    // A new queue serves before it has read a long backlog to its end; its counts wait for that.
    await client.admin().createQueue({ name: "late", topic: TOPIC, from: "earliest" });
    const late = client.queue({ name: "late" });
    await late.counts();
    await take("in a queue that is created on the backlog", late);
  },
};
