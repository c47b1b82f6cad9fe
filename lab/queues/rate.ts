import assert from "node:assert/strict";
import { start } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { Crew } from "./crew.ts";
import { leaderOf, type Scenario } from "./scenario.ts";
import type { Step } from "./script.ts";
import { ScriptedQueue } from "./scripted-queue.ts";

const QUEUE = "limited";
const RATE = { max: 50, perMs: 1_000 };
const PER_SECOND_MIN = 45;
const WORKER_COUNT = 5;
const KILL_COUNT = 3;
/** No lock expires, so a job whose delivery is lost in a kill keeps the time of its first lock. */
const LOCK_MS = 600_000;

function mostInWindow(times: readonly number[]): number {
  const countFrom = (startMs: number): number =>
    times.filter((timeMs) => timeMs >= startMs && timeMs <= startMs + RATE.perMs).length;
  return Math.max(...times.map(countFrom));
}

/** Quick jobs show the throughput. Jobs that stay locked show when their leader handed them out. */
export const rate: Scenario = {
  jobCount: 1_000,
  async run(stage) {
    const { cluster, client, jobCount, say } = stage;
    const settings = { name: QUEUE, partitions: 1, lockMs: LOCK_MS, rate: RATE };
    const queue = new ScriptedQueue(client, await client.admin().createQueue(settings));
    const add = (step: Step): Promise<void> =>
      queue.add(
        Array.from({ length: jobCount }, () => ({ key: "key", steps: [step], isByHand: false })),
      );
    await using crew = new Crew(cluster, {
      queues: [QUEUE],
      concurrency: jobCount,
      lockMs: LOCK_MS,
    });
    await crew.start(WORKER_COUNT);

    await add({ outcome: "done" });
    await queue.drain(crew);
    const { runs } = await queue.judge(crew);
    const starts = runs.map(({ beganMs }) => beganMs);
    // The jobs of the first window go at once, so they are left out.
    const perSecond =
      (1_000 * (runs.length - RATE.max)) / (Math.max(...starts) - Math.min(...starts));
    const workers = [...new Set(runs.map(({ worker }) => worker))];
    const shares = workers.map((name) => runs.filter(({ worker }) => worker === name).length);
    say(`${perSecond.toFixed(1)} jobs per second; the workers ran ${shares.join(", ")}`);
    assert(perSecond >= PER_SECOND_MIN, `fewer than ${PER_SECOND_MIN} jobs per second`);
    assert.equal(workers.length, WORKER_COUNT, "workers that got jobs");

    const untilLocked = (count: number) =>
      eventually(
        `${count} jobs are locked`,
        async () => (await queue.queue.counts()).locked >= count,
      );
    await add({ takes: "until finish", outcome: "done" });
    for (let kill = 1; kill <= KILL_COUNT; kill++) {
      await untilLocked((kill * jobCount) / (KILL_COUNT + 1));
      const { waiting } = await queue.queue.counts();
      const leader = await leaderOf(stage, QUEUE);
      await leader.kill();
      say(`kill -9 of leader ${leader.plan.id} while ${waiting} jobs wait`);
      await start(leader);
    }
    await untilLocked(jobCount);
    const locked = await queue.queue.peek({ state: "locked", max: Infinity, records: false });
    const most = mostInWindow(locked.map(({ timeMs }) => timeMs));
    say(`at most ${most} of ${locked.length} jobs in any ${RATE.perMs} ms by the leaders' clocks`);
    assert(most <= RATE.max, "the rate was exceeded");
    assert(
      locked.every(({ failedCount }) => failedCount === 0),
      "a job has lost an attempt",
    );
  },
};
