import { CodedError, sleep } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { Job } from "./job.ts";
import type { WorkOptions } from "./work-options.ts";

const BROKEN = new CodedError("REQUEST_TIMED_OUT", "the connection broke");

async function start(options: WorkOptions) {
  const script = new ScriptedQueue();
  const queue = script.log.queue({ name: "mail" });
  const starting = queue.work(options);
  await script.time.advanceAsync(200);
  return { script, time: script.time, queue, worker: await starting };
}

/** A worker with one job in hand, whose handler ends when `finish` is called. */
async function holding(options: Partial<WorkOptions> = {}) {
  const gate = Promise.withResolvers<void>();
  const got = Promise.withResolvers<Job>();
  const started = await start({ ...options, handler: (job) => (got.resolve(job), gate.promise) });
  started.script.add(1);
  await started.time.advanceAsync(10);
  return { ...started, job: await got.promise, finish: () => gate.resolve() };
}

describe("a worker's locks", () => {
  it("are renewed at a new leader when the old one falls silent", async () => {
    const { script, time, job, finish } = await holding();
    script.silent.add(1);
    await time.advanceAsync(4_000);
    script.elect();
    await time.advanceAsync(30_000);
    expect(job.signal.aborted).toBe(false);
    finish();
    await time.advanceAsync(10);
    expect(script.settled(2)).toEqual(["0 done"]);
  });

  it("end a tenth before the broker's when no renewal is answered", async () => {
    const { script, time, job, finish } = await holding();
    script.silent.add(1);
    await time.advanceAsync(8_900);
    expect(job.signal.aborted).toBe(false);
    await time.advanceAsync(300);
    expect(job.signal.reason).toMatchObject({ code: "LOCK_LOST" });
    script.elect();
    finish();
    await time.advanceAsync(2_000);
    expect(script.settled(2)).toEqual(["0 retry"]);
  });

  it("count from the end of a long wait for the job", async () => {
    const signals: AbortSignal[] = [];
    const { script, time } = await start({ handler: ({ signal }) => signals.push(signal) });
    await time.advanceAsync(9_500);
    script.add(1);
    await time.advanceAsync(10);
    expect([signals.length, signals[0]?.aborted]).toEqual([1, false]);
  });

  it("are lost when the broker says so, and no longer renewed after a timeout", async () => {
    const lost = await holding();
    lost.script.receipt = ({ renewTokens }) => ({ endedTokens: renewTokens });
    await lost.time.advanceAsync(3_000);
    expect(lost.job.signal.reason).toMatchObject({ code: "LOCK_LOST" });
    const { script, time } = await holding({ timeoutMs: 1_000 });
    await time.advanceAsync(8_000);
    expect(script.settled()).toEqual(["0 retry"]);
    expect(script.reports.flatMap(({ renewTokens }) => renewTokens)).toEqual([]);
  });
});

describe("an outcome", () => {
  const refuse = (finished: boolean) => () => ({ refused: [{ offset: 0, count: 1, finished }] });

  it.each([
    [true, "confirmed"],
    [false, "LOCK_LOST"],
  ])("is sent again after a broken stream; finished: %s means %s", async (finished, verdict) => {
    const { script, time, job } = await holding();
    script.silent.add(1);
    const done = job.done().then(
      () => "confirmed",
      (error: CodedError) => error.code,
    );
    await time.advanceAsync(10);
    script.silent.clear();
    script.receipt = refuse(finished);
    script.endStream(1, BROKEN);
    await time.advanceAsync(500);
    expect([await done, script.settled()]).toEqual([verdict, ["0 done", "0 done"]]);
  });

  it("that another worker has forestalled is refused, and logged", async () => {
    const { script, time, job } = await holding();
    script.receipt = refuse(true);
    const done = job.done();
    await time.advanceAsync(10);
    await expect(done).rejects.toMatchObject({ code: "LOCK_LOST" });
    expect(script.warnings.join()).toContain("has lost its lock");
  });

  it("is sent again after an error, but not in a tight loop, until its caller gives up", async () => {
    const { script, time, job } = await holding();
    script.receipt = () => ({ error: { code: "LEADER_NOT_AVAILABLE", message: "not ready" } });
    const done = job.done();
    await time.advanceAsync(1_000);
    expect(script.settled().length).toBeGreaterThan(5);
    expect(script.settled().length).toBeLessThan(15);
    await time.advanceAsync(31_000);
    await expect(done).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT", outcomeUnknown: true });
    expect(script.warnings.join()).toContain("does not serve mail/0");
  });

  it("of an error is final only when the error is about the job", async () => {
    const codes = ["SERDE_FAILED", "QUEUE_FULL", "CLOSED", "CLOSED"] as const;
    const { script, time, worker } = await start({
      handler: async ({ position }, context) => {
        expect({ ...context }).toMatchObject({ attempt: 1, signal: { aborted: false } });
        await sleep(time, 100);
        throw new CodedError(codes[position]!, "a call has failed");
      },
    });
    script.add(4);
    await time.advanceAsync(350);
    void worker.close();
    await time.advanceAsync(200);
    expect(script.settled()).toEqual(["0 fail", "1 retry", "2 retry", "3 release"]);
  });

  it("refuses a delay that it would lose", async () => {
    const { job } = await holding();
    expect(() => job.retry(5_000 as never)).toThrow("expected an options object");
    expect(() => job.release({ delayMs: -1 })).toThrow("delayMs is -1");
  });
});

describe("a worker takes ahead", () => {
  it("nothing for slow handlers", async () => {
    let count = 0;
    const { script, time } = await start({ handler: () => (count++, sleep(time, 20)) });
    script.add(100);
    for (let step = 0; step < 100; step++) {
      await time.advanceAsync(7);
      expect(script.takenCount).toBeLessThanOrEqual(count + 1);
    }
    expect(count).toBeGreaterThan(20);
  });

  it("for quick ones, lets an urgent job pass prefetched ones, and gives back what waits", async () => {
    const order: number[] = [];
    let durationMs = 1;
    const { script, time } = await start({
      handler: (job) => (order.push(job.priority), sleep(time, durationMs)),
    });
    script.add(300);
    script.add(1, 9);
    script.add(1_000);
    await time.advanceAsync(500);
    expect(order.indexOf(9)).toBeGreaterThan(250);
    expect(order.indexOf(9)).toBeLessThan(290);
    expect(script.takenCount - order.length).toBeGreaterThan(15);
    durationMs = 5_000;
    await time.advanceAsync(400);
    expect(script.takenCount - script.settled().length).toBe(1);
    expect(script.settled().at(-1)).toMatch("release");
  });
});

describe("a worker ends", () => {
  it("when its right is revoked, and aborts its handlers", async () => {
    const { script, job, worker } = await holding();
    script.endStream(1, new CodedError("ACCESS_DENIED", "no right"));
    await expect(worker.finished).rejects.toMatchObject({ code: "ACCESS_DENIED" });
    expect(job.signal.aborted).toBe(true);
  });

  it("by its signal, and leaves no timer", async () => {
    const stop = new AbortController();
    const { script, time, worker } = await holding({ signal: stop.signal, drainTimeoutMs: 0 });
    stop.abort();
    await time.advanceAsync(10);
    await worker.finished;
    expect([script.settled(), time.pendingCount]).toEqual([["0 release"], 0]);
  });

  it("in time although no broker answers, and says what that means", async () => {
    const { script, time, queue } = await holding();
    script.silent.add(1);
    const closing = queue.close({ timeoutMs: 2_000 });
    await time.advanceAsync(2_010);
    await closing;
    expect(script.warnings.join()).toContain("they may run again");
  });
});
