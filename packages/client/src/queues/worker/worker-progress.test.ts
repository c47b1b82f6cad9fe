import { describe, expect, it, vi } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";
import type { WorkOptions } from "./work-options.ts";

/** A worker whose handlers never return, except those of the first `quickCount` jobs. */
async function start(options: Partial<WorkOptions> = {}, quickCount = 0) {
  const script = new ScriptedQueue();
  const jobs: Job[] = [];
  const handler = (job: Job) => (jobs.push(job) > quickCount ? new Promise(() => {}) : undefined);
  const starting = script.log.queue({ name: "mail" }).work({ handler, ...options });
  await script.time.advanceAsync(200);
  await starting;
  script.add(2 * quickCount + 1);
  while (jobs.length <= quickCount) await script.time.advanceAsync(1);
  return { script, time: script.time, jobs, job: jobs.at(-1)! };
}

describe("progress", () => {
  it("is sent ten times a second, and ends with the newest value", async () => {
    const { script, time, job } = await start();
    for (let step = 1; step <= 1_000; step++) {
      job.progress(step);
      await time.advanceAsync(1);
    }
    await time.advanceAsync(100);
    const sent = script.reports.flatMap(({ settlements }) => settlements);
    expect(sent.length).toBeGreaterThanOrEqual(10);
    // The first report goes at once, and then one for each tick.
    expect(sent.length).toBeLessThanOrEqual(12);
    expect(sent.at(-1)?.progress).toBe("1000");
  });

  it.each([NaN, Infinity, undefined, null, 1n, "x".repeat(1_023), "é".repeat(512)])(
    "is dropped with one warning if it cannot be shown (%#)",
    async (wrong) => {
      const { script, time, job } = await start();
      job.progress(wrong as never);
      job.progress(wrong as never);
      await time.advanceAsync(200);
      expect(script.settled()).toEqual([]);
      expect(script.warnings).toEqual([expect.stringMatching(/job 0\/0 .* dropped: progress/)]);
    },
  );

  it.each([50, 7_000])("keeps the lock if it is awaited after steps of %i ms", async (stepMs) => {
    const { script, time, job } = await start();
    const [read, blocked] = [time.monotonicMs.bind(time), { ms: 0 }];
    time.monotonicMs = () => read() + blocked.ms;
    const compute = async () => {
      for (; blocked.ms < 30_000; blocked.ms += stepMs) await job.progress("busy");
      await job.done();
    };
    void compute();
    await time.advanceAsync(1_000);
    const renewals = script.reports.flatMap(({ renewTokens }) => renewTokens);
    expect(renewals.length).toBeGreaterThan(3);
    expect([script.settled().at(-1), script.warnings]).toEqual(["0 done", []]);
  });
});

describe("an aborted job", () => {
  it("does not start if it was locked ahead", async () => {
    const { script, time, jobs, job } = await start({ timeoutMs: 50 }, 100);
    script.abort({ token: job.token, offset: 101 });
    await time.advanceAsync(60);
    expect(jobs.slice(100).map(({ offset }) => offset)).toEqual([100n, 102n]);
    expect(script.settled()).toContain("101 release");
  });

  it("is recognised by its token, and is no failure when it then times out", async () => {
    const onError = vi.fn<() => void>();
    const { script, time, job } = await start({ timeoutMs: 50, onError });
    script.abort({ token: job.token + 1, offset: 0 });
    expect(job.signal.aborted).toBe(false);
    script.abort({ token: job.token, offset: 0 });
    await time.advanceAsync(60);
    expect([script.settled().length, script.warnings, onError.mock.calls]).toEqual([1, [], []]);
  });

  it("is given up after 30 seconds by a loop that does not settle it", async () => {
    const script = new ScriptedQueue();
    const next = script.log.queue({ name: "mail" }).jobs().next();
    script.add(1);
    await script.time.advanceAsync(200);
    await next;
    script.abort({ token: 1, offset: 0 });
    await script.time.advanceAsync(29_000);
    expect(script.settled()).toEqual([]);
    await script.time.advanceAsync(1_100);
    expect(script.settled()).toEqual(["0 release"]);
  });
});
