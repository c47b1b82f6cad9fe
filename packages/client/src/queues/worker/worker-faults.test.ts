// A worker's jobs fail for their own reasons only, and those reasons are logged.
import { CodedError, sleep } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";
import type { WorkOptions } from "./work-options.ts";

async function start(options: WorkOptions, script = new ScriptedQueue()) {
  const starting = script.log.queue({ name: "mail" }).work(options);
  await script.time.advanceAsync(200);
  return { script, time: script.time, worker: await starting };
}

/** A worker with one job in hand, whose handler never ends. */
async function holding() {
  const got = Promise.withResolvers<Job>();
  const started = await start({ handler: (job) => (got.resolve(job), new Promise(() => {})) });
  started.script.add(1);
  await started.time.advanceAsync(10);
  return { ...started, job: await got.promise };
}

it.each(["retry", "release"] as const)("a delay of NaN in %s fails one attempt", async (call) => {
  const { script, time } = await start({ handler: (job) => job[call]({ delayMs: NaN }) });
  script.add(1);
  await time.advanceAsync(10);
  expect(script.settled()).toEqual(["0 retry"]);
});

describe("a worker's asks", () => {
  it("promise an immediate start for no more jobs than it has slots", async () => {
    let durationMs = 1;
    const { script, time } = await start({
      concurrency: 3,
      handler: () => sleep(time, durationMs),
    });
    expect(new Set(script.asks.map(({ start }) => start))).toEqual(new Set(["JOB_START_AT_ONCE"]));
    script.add(2_000);
    await time.advanceAsync(300);
    durationMs = 5_000;
    await time.advanceAsync(10);
    const atOnce = script.asks.filter(({ start }) => start === "JOB_START_AT_ONCE");
    expect(Math.max(...atOnce.map(({ maxJobs }) => maxJobs))).toBeLessThanOrEqual(3);
    expect(script.takenCount - script.settled().length).toBeGreaterThan(20);
    expect(script.asks.at(-1)?.start).toBe("JOB_START_AHEAD");
  });

  it("promise nothing in a loop, which cannot run suspects alone", async () => {
    const script = new ScriptedQueue();
    void script.log.queue({ name: "mail" }).jobs().next();
    await script.time.advanceAsync(200);
    expect(script.asks.map(({ start }) => start)).toEqual(["JOB_START_UNSPECIFIED"]);
  });
});

describe("suspects", () => {
  async function withSuspects(offsets: number[], durationOf: (offset: number) => number) {
    const script = new ScriptedQueue();
    for (const offset of offsets) script.suspects.add(offset);
    const events: string[] = [];
    const handler = async ({ offset }: Job) => {
      events.push(`+${offset}`);
      await sleep(script.time, durationOf(Number(offset)));
      events.push(`-${offset}`);
    };
    return { ...(await start({ concurrency: 10, handler }, script)), events, handler };
  }

  it("run alone, each after its leader has heard of it, and other jobs go back", async () => {
    const { script, time, events } = await withSuspects([1, 2], () => 500);
    script.add(1);
    await time.advanceAsync(10);
    script.add(3);
    await time.advanceAsync(2_000);
    expect(events.join(" ")).toBe("+0 -0 +1 -1 +2 -2");
    expect(script.settled().join()).toBe("3 release,0 done,1 begin,1 done,2 begin,2 done");
  });

  it("hold up other jobs for a limited time", async () => {
    const { script, time, events } = await withSuspects([0, 1], () => 100_000);
    script.add(2);
    await time.advanceAsync(1_000);
    script.add(1);
    await time.advanceAsync(28_000);
    expect(events).toEqual(["+0"]);
    await time.advanceAsync(2_000);
    expect(events).toEqual(["+0", "+2"]);
  });

  it("of two workers of a client run one at a time", async () => {
    const { script, time, events, handler } = await withSuspects([0, 1], () => 5_000);
    script.add(1);
    await time.advanceAsync(100);
    await start({ handler }, script);
    script.add(1);
    await time.advanceAsync(11_000);
    expect(events.join(" ")).toBe("+0 -0 +1 -1");
  });

  it("do not run when their leader refuses, or when the worker closes first", async () => {
    const { script, time, events, worker } = await withSuspects([0, 1, 2], () => 500);
    script.receipt = ({ settlements: [first] }) =>
      first?.offset === 0 ? { refused: [{ offset: 0, count: 1 }] } : {};
    script.add(3);
    await time.advanceAsync(100);
    void worker.close();
    await time.advanceAsync(1_000);
    expect([events.join(" "), time.pendingCount]).toEqual(["+1 -1", 0]);
    expect(script.settled()).toContain("2 release");
  });
});

it.each([4_000, 8_000])(
  "handlers that each block for %i ms keep locks of 10 s",
  async (blockMs) => {
    const script = new ScriptedQueue();
    const { time } = script;
    const timerMs = time.monotonicMs.bind(time);
    let blockedMs = 0;
    vi.spyOn(time, "monotonicMs").mockImplementation(() => timerMs() + blockedMs);
    await start({ concurrency: 4, handler: async () => void (blockedMs += blockMs) }, script);
    script.add(8);
    await time.advanceAsync(1_000);
    expect(script.warnings).toEqual([]);
    expect(script.settled().filter((each) => each.endsWith("done"))).toHaveLength(8);
  },
);

describe.each(["retry", "fail", "release"] as const)("a %s that is sent again", (call) => {
  it.each([
    ["resolves while its lock cannot have run out", 10, false, "confirmed"],
    ["rejects when its lock may have run out", 11_000, false, "LOCK_LOST"],
    ["rejects when the leader saw its lock expire", 10, true, "LOCK_LOST"],
  ])("%s", async (_name, silentMs, expired, verdict) => {
    const { script, time, job } = await holding();
    script.silent.add(1);
    const answer = job[call]().then(
      () => "confirmed",
      (error: CodedError) => error.code,
    );
    await time.advanceAsync(silentMs);
    script.silent.clear();
    script.receipt = () => ({ refused: [{ offset: 0, count: 1, expired }] });
    script.endStream(1, new CodedError("REQUEST_TIMED_OUT", "the connection broke"));
    await time.advanceAsync(2_000);
    expect(await answer).toBe(verdict);
  });
});

describe("the log", () => {
  function callTheShop(): never {
    throw new TypeError("fetch failed", { cause: new Error("certificate has expired") });
  }

  it("gets a handler's error with its stack and cause, and a timeout", async () => {
    const handler = async ({ offset, signal }: Job) => {
      if (offset === 0n) callTheShop();
      await sleep(time, 200);
      signal.throwIfAborted();
    };
    const { script, time } = await start({ timeoutMs: 100, handler });
    script.add(2);
    await time.advanceAsync(500);
    expect(script.warnings).toEqual([
      "job 0/0 of queue mail has failed in attempt 1: TypeError: fetch failed; caused by Error: certificate has expired",
      expect.stringContaining("job 0/1 of queue mail has timed out"),
    ]);
    expect(script.warningFields[0]).toMatchObject({
      err: expect.any(TypeError),
      stack: expect.stringMatching(/callTheShop[^]*Caused by: Error: certificate has expired/),
    });
  });

  it.each([
    ["the same message", () => "no route"],
    ["an id in each message", (offset: number) => `no order ${offset}`],
    [
      "a word in each message",
      (offset: number) => String(offset).replaceAll(/\d/g, (digit) => "ghijklmnop"[Number(digit)]!),
    ],
  ])("counts a flood with %s, and shows a different error in it", async (_name, messageOf) => {
    const { script, time, worker } = await start({
      concurrency: 100,
      handler: ({ offset }) => {
        if (offset === 900n) callTheShop();
        throw new Error(messageOf(Number(offset)));
      },
    });
    script.add(1_000);
    await time.advanceAsync(500);
    void worker.close();
    await time.advanceAsync(100);
    const loggedCount = script.warnings.length - 1;
    expect(loggedCount).toBeLessThanOrEqual(160);
    expect(script.warnings.join()).toContain("certificate has expired");
    expect(script.warningFields.at(-1)).toMatchObject({ count: 1_000 - loggedCount });
  });

  it("takes whatever is thrown", async () => {
    const circle: Record<string, unknown> = {};
    circle["cause"] = circle;
    const thrown = [undefined, "text", circle, new AggregateError([new Error("ECONNREFUSED")])];
    const { script, time } = await start({
      handler: ({ offset }) => Promise.reject(thrown[Number(offset)]),
    });
    script.add(4);
    await time.advanceAsync(100);
    expect(script.warnings).toHaveLength(4);
    expect(script.warnings[3]).toContain("ECONNREFUSED");
  });
});

describe("the options of a job's calls", () => {
  const untyped = (job: Job) => job as unknown as Record<string, (...args: unknown[]) => unknown>;

  it.each(["done", "retry", "fail", "release"])("%s refuses only a real dry run", async (call) => {
    const { script, time, job } = await holding();
    expect(() => untyped(job)[call]!({ dryRun: true })).toThrow("dryRun");
    untyped(job)[call]!({ dryRun: false });
    await time.advanceAsync(10);
    expect([script.settled(), script.warnings]).toEqual([[`0 ${call}`], []]);
  });

  it.each([
    ["done", new Error("no"), "call retry or fail"],
    ["fail", { delayMs: 1 }, "call retry or release"],
    ["release", { error: "no" }, "retry stores an error"],
  ])("%s refuses %o", async (call, options, advice) => {
    const { job } = await holding();
    expect(() => untyped(job)[call]!(options)).toThrow(advice);
  });

  it("fail takes { error }, as retry does, and release yields", async () => {
    const [failed, released] = [await holding(), await holding()];
    void failed.job.fail({ error: new RangeError("too large") });
    void released.job.release();
    for (const { time } of [failed, released]) await time.advanceAsync(10);
    expect([failed, released].map(({ script }) => script.reports[0]?.settlements[0])).toMatchObject(
      [{ failure: { code: "RangeError", message: "too large" } }, { yields: true }],
    );
  });

  it("work and jobs refuse a dry run", async () => {
    const queue = new ScriptedQueue().log.queue({ name: "mail" });
    const options = { dryRun: true } as object;
    await expect(queue.work({ ...options, handler() {} })).rejects.toThrow("no dry run");
    await expect(queue.jobs(options).next()).rejects.toThrow("no dry run");
  });
});
