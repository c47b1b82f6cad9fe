// What workers and loops over a queue may still do while their client closes.
import { sleep } from "@stratalog/base";
import { expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";

/** A loop that has just been given one job. */
async function looping(body: (job: Job, script: ScriptedQueue) => unknown) {
  const script = new ScriptedQueue();
  void (async () => {
    for await (const job of script.log.queue({ name: "mail" })) await body(job, script);
  })();
  await script.time.advanceAsync(200);
  script.add(1);
  await script.time.advanceAsync(10);
  return script;
}

it("a loop that its client has ended keeps the locks of the jobs that it settles later", async () => {
  const script = await looping((job, { time }) => void sleep(time, 15_000).then(() => job.done()));
  const closed = script.log.close({ timeoutMs: 25_000 });
  await script.time.advanceAsync(16_000);
  await closed;
  expect(script.settled()).toEqual(["0 done"]);
  expect(script.warnings).toEqual([]);
});

it("a loop finishes its pass with an open client, also after it has settled its job", async () => {
  let wasOpen = false;
  const script = await looping(async (job, { log, time }) => {
    await job.done();
    await sleep(time, 3_000);
    wasOpen = !log.producer().isClosed;
  });
  const closed = script.log.close({ timeoutMs: 25_000 });
  await script.time.advanceAsync(4_000);
  await closed;
  expect(wasOpen).toBe(true);
});

it("a client keeps its timeout when a worker is already closing with a longer one", async () => {
  const script = new ScriptedQueue();
  const starting = script.log
    .queue({ name: "mail" })
    .work({ handler: () => new Promise(() => {}) });
  await script.time.advanceAsync(200);
  script.add(1);
  await script.time.advanceAsync(10);
  const closes = [(await starting).close({ timeoutMs: 60_000 })];
  closes.push(script.log.close({ timeoutMs: 2_000 }));
  let isClosed = false;
  void Promise.all(closes).then(() => (isClosed = true));
  await script.time.advanceAsync(2_000);
  expect([isClosed, script.settled(), script.warnings.length]).toEqual([true, ["0 release"], 1]);
});
