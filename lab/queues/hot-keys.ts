import assert from "node:assert/strict";
import { crash } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { leaderOf, type Scenario, type Stage } from "./scenario.ts";

const WRITERS = 8;

/** Writers replace the jobs of a few keys without a pause, and the leader is killed halfway. */
async function replaceConstantly(stage: Stage, keyCount: number, compression: "none" | "gzip") {
  const { client, jobCount, say } = stage;
  const name = `hot-${keyCount}-${compression}`;
  const settings = { partitions: 1, unique: "key", orderBy: "key", lockMs: 2_000 } as const;
  await client.admin().createQueue({ name, ...settings });
  const queue = client.queue({ name, producer: { compression } });
  const lastAdded = new Map<string, number>();
  const lastRun = new Map<string, number>();
  let [addedCount, runCount, outdatedCount] = [0, 0, 0];
  const stop = new AbortController();
  const working = queue.work({
    concurrency: 4,
    signal: stop.signal,
    handler(job) {
      const key = job.text()!.trim();
      const offset = Number(job.offset);
      if (offset < (lastRun.get(key) ?? 0)) outdatedCount++;
      lastRun.set(key, offset);
      runCount++;
    },
  });
  const write = async (): Promise<void> => {
    while (addedCount < jobCount) {
      const key = `page-${addedCount++ % keyCount}`;
      if (addedCount === jobCount >> 1) await crash(await leaderOf(stage, name));
      const { offset } = await queue.add({ key, value: key.padEnd(2_000) });
      lastAdded.set(key, Math.max(lastAdded.get(key) ?? 0, Number(offset)));
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  say(`${name}: ${runCount} jobs ran while ${jobCount} were added`);
  assert(runCount > keyCount, "the worker starves");
  await eventually("the queue is empty", async () => {
    return Object.values(await queue.counts()).every((count) => count === 0);
  });
  stop.abort();
  await working;
  assert.equal(outdatedCount, 0, "jobs that started after a newer one");
  assert.deepEqual(lastRun, lastAdded, "the last job of each key has run");
}

/** Compressed batches are scanned asynchronously, so their scan is always a little behind. */
export const hotKeys: Scenario = {
  jobCount: 4_000,
  async run(stage) {
    for (const compression of ["none", "gzip"] as const) {
      for (const keyCount of [1, 50]) await replaceConstantly(stage, keyCount, compression);
    }
  },
};
