import { sleep } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";

const JOB_MS = 20_000;

/** A worker whose jobs outlast a lock, except the first `quickCount`. */
async function start(quickCount = 0) {
  const script = new ScriptedQueue();
  const { time } = script;
  const jobs: Job[] = [];
  const handler = (job: Job) => jobs.push(job) > quickCount && sleep(time, JOB_MS);
  const starting = script.log.queue({ name: "mail" }).work({ handler });
  await time.advanceAsync(200);
  return { script, time, jobs, worker: await starting };
}

describe("a paused worker", () => {
  it("gives back its prefetched jobs, and finishes the running one, each time", async () => {
    const { script, time, jobs, worker } = await start(100);
    script.add(1_000);
    while (jobs.length <= 100) await time.advanceAsync(1);
    expect(script.takenCount).toBeGreaterThan(101);
    for (const count of [101, 102]) {
      const onPaused = vi.fn<() => void>();
      void worker.pause().then(onPaused);
      await worker.pause({ wait: false });
      await time.advanceAsync(10);
      expect([script.takenCount - script.settled().length, onPaused.mock.calls]).toEqual([1, []]);
      await time.advanceAsync(JOB_MS);
      expect([jobs.length, worker.isPaused, onPaused.mock.calls.length]).toEqual([count, true, 1]);
      expect(script.settled().at(-1)).toBe(`${jobs.at(-1)?.offset} done`);
      worker.resume();
      await time.advanceAsync(10);
    }
    expect([worker.isPaused, script.warnings]).toEqual([false, []]);
  });

  it.each([0, 1])("starts no job that is on its way or being announced (%i ms)", async (ms) => {
    const { script, time, jobs, worker } = await start();
    script.suspects.add(0);
    script.add(2);
    await time.advanceAsync(ms);
    void worker.pause();
    await time.advanceAsync(1_000);
    expect([jobs, script.takenCount, script.settled().at(-1)]).toEqual([[], 1, "0 release"]);
  });

  it.each(["resume", "close"] as const)("stops waiting for its jobs at %s", async (call) => {
    const { script, time, worker } = await start();
    script.add(1);
    await time.advanceAsync(10);
    const pausing = worker.pause();
    void worker[call]();
    await time.advanceAsync(26_000);
    await expect(pausing).resolves.toBeUndefined();
  });
});

describe("a worker's concurrency", () => {
  it("rises at once, and falls as jobs end", async () => {
    const { script, time, jobs, worker } = await start();
    script.add(20);
    await time.advanceAsync(10);
    worker.concurrency = 5;
    await time.advanceAsync(10);
    expect(jobs).toHaveLength(5);
    worker.concurrency = 2;
    await time.advanceAsync(JOB_MS + 100);
    expect([jobs.length, script.takenCount, script.warnings]).toEqual([7, 7, []]);
  });

  it.each([0, 1.5, NaN, 10_001, undefined, null, ""])("cannot be %s", async (wrong) => {
    const { worker } = await start();
    expect(() => (worker.concurrency = wrong as never)).toThrow(/concurrency/);
    expect(worker.concurrency).toBe(1);
  });
});
