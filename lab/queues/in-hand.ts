import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { start } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { Crew } from "./crew.ts";
import { leaderOf, type Scenario } from "./scenario.ts";
import type { Step } from "./script.ts";
import { ScriptedQueue } from "./scripted-queue.ts";

const QUEUE = "long";
/** Leaves a renewal 13 s to find the new leader, which a busy machine may need. */
const LOCK_MS = 20_000;
const WORKER_COUNT = 2;
const KILL_COUNT = 2;

/** One partition, so that every lock is the killed leader's. Workers have room for each job twice. */
export const inHand: Scenario = {
  jobCount: 1_000,
  async run(stage) {
    const { cluster, client, jobCount, say } = stage;
    const settings = { partitions: 1, lockMs: LOCK_MS, backoffMs: 0 };
    const summary = await client.admin().createQueue({ name: QUEUE, ...settings });
    const queue = new ScriptedQueue(client, summary);
    const jobOf = (step: Step) => ({ key: "key", steps: [step], isByHand: true });
    const work = { queues: [QUEUE], concurrency: jobCount, lockMs: LOCK_MS };
    await using crew = new Crew(cluster, work);
    await crew.start(WORKER_COUNT);
    const long = jobOf({ takes: "until finish", outcome: "done" });
    await queue.add(Array.from({ length: jobCount }, () => long));
    await eventually("all jobs are in hand", () => crew.runs(QUEUE).length >= jobCount);

    for (let kill = 1; kill <= KILL_COUNT; kill++) {
      const leader = await leaderOf(stage, QUEUE);
      await leader.kill();
      const killedMs = performance.now();
      await queue.add([jobOf({ outcome: "done" })]);
      await eventually("a new job runs", () => crew.runs(QUEUE).length >= jobCount + kill);
      const tookMs = Math.round(performance.now() - killedMs);
      say(`kill -9 of leader ${leader.plan.id}; a new job has run within ${tookMs} ms`);
      await delay(1.2 * LOCK_MS);
      await start(leader);
    }

    assert.equal((await queue.queue.counts()).locked, jobCount, "jobs in hand");
    crew.finish();
    await queue.drain(crew);
    const { jobs, runs, left } = await queue.judge(crew);
    const disturbed = runs.filter(({ attempt, lostBy }) => attempt > 1 || lostBy !== undefined);
    assert.deepEqual([...disturbed, ...left].slice(0, 5), [], "jobs have lost their locks");
    assert.equal(runs.length, jobs.length, "runs and jobs");
    say(`${jobCount} long jobs ran once each`);
  },
};
