// What workers and loops over a queue may still do while their client closes.
import { CodedError, sleep } from "@stratalog/base";
import { describe, expect, it } from "vitest";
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
  const closed = script.log.close();
  await script.time.advanceAsync(4_000);
  await closed;
  expect(wasOpen).toBe(true);
});

it.each(["worker", "queue", "client"])("handlers may await the close of their %s", async (what) => {
  const script = new ScriptedQueue();
  const { log, time } = script;
  const queue = log.queue({ name: "mail" });
  const steps: string[] = [];
  const handler = async ({ offset }: Job) => {
    await sleep(time, offset === 2n ? 5_000 : 100);
    if (offset < 2n) await { worker: await starting, queue, client: log }[what].close();
    steps.push(`${offset} after ${script.settled()[0]}`);
  };
  const starting = queue.work({ concurrency: 3, handler });
  await time.advanceAsync(200);
  script.add(3);
  await time.advanceAsync(6_000);
  expect(steps.toSorted()).toEqual(["0 after 2 done", "1 after 2 done", "2 after undefined"]);
  expect(script.settled().toSorted()).toEqual(["0 done", "1 done", "2 done"]);
  expect([(await starting).status.state, script.warnings]).toEqual(["closed", []]);
});

it("a loop may await the close of its client, and settle its job afterwards", async () => {
  const script = await looping(async (job, { log }) => {
    await log.close();
    await job.done();
  });
  await script.time.advanceAsync(1_000);
  expect([script.settled(), script.warnings]).toEqual([["0 done"], []]);
  expect(() => script.log.admin()).toThrow("closed");
});

it("a handler completes its job although its close has a second listener", async () => {
  const script = new ScriptedQueue();
  const handler = async () => {
    const closed = script.log.close();
    closed.catch(() => {});
    await closed;
  };
  void script.log.queue({ name: "mail" }).work({ handler });
  await script.time.advanceAsync(200);
  script.add(1);
  await script.time.advanceAsync(26_000);
  expect([script.settled(), script.warnings]).toEqual([["0 done"], []]);
});

it("a loop may put its own origin on a job", async () => {
  let origin: unknown;
  await looping((job) => ({ origin } = Object.assign(job, { origin: "web" })));
  expect(origin).toBe("web");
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

describe("a running job with a single attempt", () => {
  /** A worker that runs two jobs. */
  async function working(script: ScriptedQueue, options = {}) {
    const handler = () => new Promise(() => {});
    void script.log.queue({ name: "mail" }).work({ concurrency: 2, handler, ...options });
    await script.time.advanceAsync(200);
    script.add(2);
    await script.time.advanceAsync(10);
  }

  async function close(script: ScriptedQueue) {
    await Promise.all([script.log.close(), script.time.advanceAsync(26_000)]);
    return script.settled();
  }

  it("fails when its worker closes, and onError hears of it while the client is open", async () => {
    const script = new ScriptedQueue();
    script.attempts.set(0, 1);
    const heard: unknown[] = [];
    const onError = ({ code }, _job, { isLast }) =>
      heard.push([code, isLast, script.log.producer().isClosed]);
    await working(script, { onError });
    expect(await close(script)).toEqual(["0 retry", "1 release"]);
    expect(heard).toEqual([["CLOSED", true, false]]);
    expect(script.warnings).toEqual([expect.stringContaining("single attempt (1) are dead")]);
  });

  it("fails if its queue got that limit after the worker had started", async () => {
    const script = new ScriptedQueue();
    script.attempts.set(1, 2);
    await working(script, { drainTimeoutMs: 0 });
    script.queueAttempts = 1;
    expect(await close(script)).toEqual(["0 retry", "1 release"]);
  });

  it("fails if the queue's settings can no longer be read", async () => {
    const script = new ScriptedQueue();
    script.queueAttempts = 1;
    await working(script);
    script.refusal = new CodedError("REQUEST_TIMED_OUT", "no answer");
    expect(await close(script)).toEqual(["0 retry", "1 retry"]);
  });

  it("fails when its handler meets a closed producer during the close", async () => {
    const script = new ScriptedQueue();
    script.attempts.set(0, 1);
    const handler = async () => {
      await sleep(script.time, 500);
      throw new CodedError("CLOSED", "the producer was closed");
    };
    await working(script, { handler });
    expect(await close(script)).toEqual(["0 retry", "1 release"]);
  });

  it.each([
    ["releases it", 100, (job) => job.release(), "0 release"],
    ["releases it too late", 600, (job) => job.release(), "0 retry"],
    ["calls done", 100, (job) => job.done(), "0 retry"],
    ["returns", 100, () => {}, "0 retry"],
  ])("returns only by a release, if its handler %s", async (_name, afterMs, react, settled) => {
    const script = new ScriptedQueue();
    script.attempts.set(0, 1);
    const handler = async (job) => {
      await new Promise((resolve) => job.signal.addEventListener("abort", resolve));
      await sleep(script.time, afterMs);
      await react(job);
    };
    await working(script, { handler });
    expect((await close(script)).toSorted()).toEqual([settled, "1 release"]);
  });

  it("fails when its loop is closed", async () => {
    const script = await looping(() => new Promise(() => {}));
    script.queueAttempts = 1;
    expect(await close(script)).toEqual(["0 retry"]);
  });
});
