import { describe, expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";

async function start(run: (job: Job) => unknown, concurrency = 4) {
  const script = new ScriptedQueue();
  const started: number[] = [];
  const handler = (job: Job) => (started.push(Number(job.offset)), run(job));
  void script.log.queue({ name: "mail" }).work({ handler, concurrency });
  await script.time.advanceAsync(200);
  return { script, time: script.time, started };
}

describe("a worker that is told which jobs are locked for it", () => {
  it("releases those that neither run nor have an outcome on its way", async () => {
    const { script, time } = await start((job) => job.offset === 1n && new Promise(() => {}));
    script.add(2);
    script.roundTripMs = 50;
    await time.advanceAsync(10);
    script.receipt = () => ({ refused: [{ index: 0, offset: 2, count: 1 }] });
    script.announce({ ownJobs: [{ token: 1, offset: 0, count: 3 }] });
    await time.advanceAsync(200);
    expect([script.settled(), script.warnings]).toEqual([["0 done", "2 release"], []]);
  });

  it("does not start a released job whose delivery comes late", async () => {
    const { script, time, started } = await start(() => {});
    script.add(1);
    script.announce({ ownJobs: [{ token: 1, offset: 0, count: 1 }] });
    script.add(1);
    await time.advanceAsync(200);
    expect([started, script.settled()]).toEqual([[1], ["0 release", "1 done"]]);
  });
});

it("a prefetched job with one attempt goes back, and the worker asks for free slots", async () => {
  const { script, time, started } = await start(() => {}, 1);
  script.attempts.set(0, 1).set(100, 1);
  script.add(300);
  await time.advanceAsync(100);
  expect([started.includes(0), started.includes(100)]).toEqual([true, false]);
  expect(script.settled()).toContain("100 release");
  expect(script.asks.at(-1)?.start).toBe("JOB_START_AT_ONCE");
});

it("releases and failures get through while results cannot be stored", async () => {
  const { script, time } = await start((job) => (job.offset === 1n ? job.fail("no") : "value"));
  const accepted: string[] = [];
  script.keepsResults = true;
  script.receipt = ({ settlements }) => {
    const actions = settlements.map(({ action }) => action);
    if (actions.includes("JOB_ACTION_DONE")) return { error: { code: "LEADER_NOT_AVAILABLE" } };
    accepted.push(...actions);
    return {};
  };
  script.add(2);
  await time.advanceAsync(10);
  script.announce({ ownJobs: [{ token: 9, offset: 2, count: 1 }] });
  await time.advanceAsync(500);
  expect(accepted).toEqual(["JOB_ACTION_FAIL", "JOB_ACTION_RELEASE"]);
});
