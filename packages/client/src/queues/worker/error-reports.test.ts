import { sleep } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { WorkOptions } from "./work-options.ts";

const BOOM = new Error("boom");
const FINAL = Object.assign(new Error("final"), { retriable: false });
const never = () => new Promise(() => {});
const fails = () => Promise.reject(BOOM);

/** A worker that has got one job. `heard` has the error and `isLast` of each report. */
async function start(options: WorkOptions, script = new ScriptedQueue()) {
  const heard: [unknown, boolean][] = [];
  const starting = script.log.queue({ name: "mail" }).work({
    onError: (error, _job, { isLast }) => heard.push([error, isLast]),
    ...options,
  });
  await script.time.advanceAsync(200);
  script.add(1);
  await script.time.advanceAsync(10);
  return { script, time: script.time, worker: await starting, heard };
}

function refuseOutcomes(script: ScriptedQueue, how: object): void {
  script.receipt = ({ settlements }) => ({
    refused: settlements.map(({ offset, count }, index) => ({ index, offset, count, ...how })),
  });
}

describe("onError", () => {
  it.each<[string, WorkOptions["handler"], unknown[]]>([
    ["an error", fails, [[BOOM, false]]],
    ["a rejection without a value", () => Promise.reject(), [[undefined, false]]],
    ["a permanent error", () => Promise.reject(FINAL), [[FINAL, true]]],
    ["a value that is no JSON", (job) => job.json(), [[{ code: "SERDE_FAILED" }, true]]],
    ["a timeout", never, [[{ code: "ABORTED" }, false]]],
    ["a retry, then a throw", (job) => job.retry({ error: "busy" }).then(fails), [["busy", false]]],
    ["a fail, then a timeout", (job) => job.fail().then(never), [[expect.any(Error), true]]],
    ["a release, then a throw", (job) => job.release().then(fails), []],
    ["a done, then a throw", (job) => job.done().then(fails), []],
  ])("hears only the failed attempt after %s", async (_name, handler, expected) => {
    const { time, heard } = await start({ handler, timeoutMs: 100 });
    await time.advanceAsync(200);
    expect(heard).toMatchObject(expected);
  });

  it("hears of a damaged batch", async () => {
    const script = new ScriptedQueue();
    script.damagesBatches = true;
    const { heard } = await start({ handler: () => {} }, script);
    expect(heard).toMatchObject([[{ code: "CORRUPT_BATCH" }, false]]);
  });

  it.each([
    { usesSignal: true, isRefused: true, count: 1 },
    { usesSignal: true, isRefused: false, count: 1 },
    { usesSignal: false, isRefused: true, count: 1 },
    { usesSignal: false, isRefused: false, count: 0 },
  ])("hears a lost lock unless the job is done after all: %o", async (row) => {
    const script = new ScriptedQueue();
    const handler: WorkOptions["handler"] = async (job) => {
      await sleep(script.time, 5_000);
      return row.usesSignal && job.signal.aborted;
    };
    const { time, heard } = await start({ handler }, script);
    script.receipt = ({ renewTokens }) => ({ endedTokens: renewTokens });
    await time.advanceAsync(4_000);
    if (row.isRefused) refuseOutcomes(script, { expired: true });
    await time.advanceAsync(5_000);
    expect(heard).toMatchObject(
      Array.from({ length: row.count }, () => [{ code: "LOCK_LOST" }, false]),
    );
  });

  it.each([
    ["killed", { state: "dead", failedCount: 1, failure: { code: "LOCK_EXPIRED" } }, true],
    ["spared", { state: "waiting" }, false],
    [
      "left to another worker",
      { state: "dead", failedCount: 1, failure: { code: "Error" } },
      false,
    ],
  ])("knows the fate of a job that an expired lock has %s", async (_name, job, isLast) => {
    const script = new ScriptedQueue();
    script.peeked = [job];
    refuseOutcomes(script, { expired: true });
    const { heard } = await start({ handler: () => Promise.reject(FINAL) }, script);
    expect(heard).toEqual([[FINAL, isLast]]);
  });

  it("hears nothing of a job that was removed while it ran", async () => {
    const script = new ScriptedQueue();
    refuseOutcomes(script, { finished: true });
    expect((await start({ handler: () => {} }, script)).heard).toEqual([]);
  });

  it("is called while the leader is silent, and before a hasty close ends", async () => {
    const script = new ScriptedQueue();
    const handler: WorkOptions["handler"] = (job) =>
      sleep(script.time, 100 + 3_000 * Number(job.offset)).then(fails);
    const { time, worker, heard } = await start({ handler, concurrency: 3 }, script);
    script.add(2);
    await time.advanceAsync(10);
    script.silent.add(1);
    await time.advanceAsync(3_200);
    expect(heard).toHaveLength(1);
    const closed = worker.close({ timeoutMs: 0 }).then(() => heard.length);
    await time.advanceAsync(10_000);
    expect([await closed, heard.length]).toEqual([2, 2]);
  });

  it("may finish before its client closes", async () => {
    const script = new ScriptedQueue();
    const events: string[] = [];
    const onError = () => sleep(script.time, 3_000).then(() => events.push("reported"));
    await start({ handler: () => sleep(script.time, 500).then(fails), onError }, script);
    void script.log.close().then(() => events.push("closed"));
    await script.time.advanceAsync(4_000);
    expect(events).toEqual(["reported", "closed"]);
  });

  it.each<[string, () => unknown, number]>([
    ["throws", () => JSON.parse("{"), 1],
    ["rejects", fails, 1],
    ["hangs", never, 0],
  ])("holds up neither jobs nor a close when it %s", async (_name, onError, warningCount) => {
    const { script, time, worker } = await start({ handler: fails, onError });
    script.add(49);
    await time.advanceAsync(500);
    expect(script.settled().filter((text) => text.endsWith("retry"))).toHaveLength(50);
    expect(script.warnings.filter((text) => text.startsWith("onError"))).toHaveLength(warningCount);
    const closed = worker.close({ timeoutMs: 600_000 });
    await time.advanceAsync(5_000);
    await Promise.all([closed, worker.finished]);
  });
});
