import assert from "node:assert/strict";
import { present } from "@stratalog/base";
import { jobHeaders, type Queue } from "@stratalog/client";
import { crash } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { inBulks, moveLeader, type Scenario, type Stage } from "./scenario.ts";
import { weigh } from "./weigh.ts";

const TOPIC = "later";
const MB_MAX = 50;
/** A replica cannot know a million times with less. Below it the weighing has missed the jobs. */
const JOB_BYTES_MIN = 3;
const DAY_MS = 86_400_000;
const PAGE_JOBS = 50_000;

function compare(stage: Stage, when: string, full: Map<number, number>, bare: Map<number, number>) {
  const costs = [...full].map(([id, mb]) => mb - present(bare.get(id), "the same broker"));
  const [leader, ...followers] = costs.map((mb) => mb.toFixed(1));
  stage.say(`${when}: ${leader} MB on the leader, ${followers.join(" and ")} on the followers`);
  assert(Math.max(...costs) <= MB_MAX, `a replica takes more than ${MB_MAX} MB`);
  assert(Math.min(...costs) * 1e6 >= JOB_BYTES_MIN * stage.jobCount, "a replica takes too little");
}

/** Every job is listed as delayed, with its own time. */
async function checkTimes(queue: Queue, jobCount: number, dueMsOf: (id: number) => number) {
  for (let id = 0; id < jobCount;) {
    const from = { partition: 0, fromOffset: id };
    const page = await queue.peek({ ...from, state: "delayed", max: PAGE_JOBS, records: false });
    assert(page.length > 0, `the jobs from ${id} on are missing`);
    for (const { offset, timeMs } of page) {
      assert(Number(offset) === id && timeMs === dueMsOf(id), `job ${id} has lost its time`);
      id++;
    }
  }
}

/**
 * What the jobs cost is the difference between the same processes with the same records, with and
 * without the queue: first before it is created, then after it is deleted.
 */
export const delayed: Scenario = {
  jobCount: 1_000_000,
  async run(stage) {
    const { client, jobCount, say } = stage;
    const admin = client.admin();
    const tomorrowMs = Date.now() + DAY_MS;
    // A prime scatters the times over 300 days, and gives no two jobs the same.
    const dueMsOf = (id: number): number => tomorrowMs + ((id * 2_654_435_761) % (300 * DAY_MS));
    await admin.createTopic({ name: TOPIC, partitions: 1 });
    const producer = client.producer();
    await inBulks(jobCount, (ids) => {
      const recordOf = (id: number) => ({
        value: `${id}`,
        headers: jobHeaders({ at: dueMsOf(id) }),
      });
      return producer.sendBatch({ topic: TOPIC, records: ids.map(recordOf) });
    });
    const before = await weigh(stage, TOPIC);

    await admin.createQueue({ name: TOPIC, from: "earliest" });
    const queue = client.queue({ name: TOPIC });
    await eventually("all are delayed", async () => (await queue.counts()).delayed === jobCount);
    compare(stage, `${jobCount} delayed jobs`, await weigh(stage, TOPIC), before);

    await crash(...stage.cluster.brokers);
    await checkTimes(queue, jobCount, dueMsOf);
    say("each has its time after kill -9 of all brokers");
    await moveLeader(stage, { topic: TOPIC, partition: 0 });
    await checkTimes(queue, jobCount, dueMsOf);
    say("each has its time on a new replica");
    await queue.add({ value: "soon", delayMs: 500 });
    for await (const job of queue) {
      assert.equal(job.text(), "soon", "the only job that is due");
      await job.done();
      break;
    }

    const after = await weigh(stage, TOPIC);
    await admin.deleteQueue(TOPIC);
    compare(stage, "after restart and move", after, await weigh(stage, TOPIC));
  },
};
