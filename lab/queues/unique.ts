import assert from "node:assert/strict";
import { present } from "@stratalog/base";
import { crash } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { inBulks, type Scenario } from "./scenario.ts";
import { weigh } from "./weigh.ts";

const NAME = "reminders";
const MB_MAX = 150;
const DAY_MS = 86_400_000;
/** A prime, so that its multiples visit the jobs in a scattered order and none twice. */
const STRIDE = 2_654_435_761;
const SAMPLE_JOBS = 200;

/** As long as a UUID, and irregular enough that some of a million keys share a hash. */
function keyOf(id: number): string {
  return `visit-${(id * STRIDE).toString(36)}-${id}`.padEnd(36, "-");
}

/** Memory is compared with that of the same brokers while their queue was empty. */
export const unique: Scenario = {
  jobCount: 1_000_000,
  async run(stage) {
    const { client, jobCount, say } = stage;
    await client.admin().createQueue({ name: NAME, partitions: 1, unique: "key" });
    const queue = client.queue({ name: NAME });
    const tomorrowMs = Date.now() + DAY_MS;
    const scattered = (at: number): number => (at * STRIDE) % jobCount;
    const empty = await weigh(stage, NAME);

    const add = async (what: string, count: number, idOf: (at: number) => number) => {
      const startMs = performance.now();
      const jobOf = (at: number) => ({ key: keyOf(idOf(at)), value: what, at: tomorrowMs + at });
      await inBulks(count, (numbers) => queue.addBatch(numbers.map(jobOf)));
      await eventually("all are scanned", async () => (await queue.counts()).waiting === 0);
      assert.equal((await queue.counts()).delayed, jobCount, "each key has one job");
      say(`${count} ${what} in ${Math.round(performance.now() - startMs)} ms`);
    };
    const checkMemory = async (when: string) => {
      const full = [...(await weigh(stage, NAME))];
      const costs = full.map(([id, mb]) => mb - present(empty.get(id), "the same broker"));
      const [leader, ...followers] = costs.map((mb) => mb.toFixed(1));
      say(`${when}: ${leader} MB on the leader, ${followers.join(" and ")} on the followers`);
      assert(Math.max(...costs) <= MB_MAX, `a replica takes more than ${MB_MAX} MB`);
    };
    const checkFound = async (count: number, offsetOf: (at: number) => number) => {
      for (let at = 0; at < count; at += Math.ceil(count / SAMPLE_JOBS)) {
        const job = await queue.get({ key: keyOf(scattered(at)) });
        assert.deepEqual([job?.state, Number(job?.offset)], ["delayed", offsetOf(at)]);
      }
    };

    await add("jobs with distinct keys", jobCount, (at) => at);
    await checkMemory("before the restart");
    await crash(...stage.cluster.brokers);
    assert.equal((await queue.counts()).delayed, jobCount, "all jobs survive");
    await checkFound(jobCount, scattered);
    say("a sample is found by key after kill -9 of all brokers");

    // The look-ups have filled the leader's cache of keys.
    await crash(...stage.cluster.brokers);
    await queue.counts();
    const replacedCount = Math.ceil(jobCount / 10);
    await add("scattered replacements on a new leader", replacedCount, scattered);
    await checkFound(replacedCount, (at) => jobCount + at);
    await add("scattered replacements with cached keys", replacedCount, scattered);
    await add("replacements of one key", replacedCount, () => 0);
    await checkMemory("after restarts and replacements");

    await queue.add({ key: keyOf(0), value: "soon", delayMs: 500 });
    for await (const job of queue) {
      assert.equal(job.text(), "soon", "the only job that is due");
      await job.done();
      break;
    }
    assert.equal(await queue.get({ key: keyOf(0) }), undefined, "a done job frees its key");
  },
};
