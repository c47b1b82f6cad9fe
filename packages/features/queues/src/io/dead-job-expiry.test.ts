import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MAIL, QueueHarness } from "../testing/queue-harness.ts";

const keepDeadMs = 10_000;

async function withJobs(count: number, ...options: Parameters<typeof QueueHarness.open>) {
  const queue = await QueueHarness.open(...options);
  await queue.add(Array.from({ length: count }, () => ({})));
  return queue;
}

async function fail(queue: QueueHarness, count: number): Promise<void> {
  await queue.settle(await queue.take(count), { action: "fail" });
}

describe("dead jobs", () => {
  it("expire by the time of their own death, also under a new leader", async () => {
    const queue = await withJobs(4, { keepDeadMs });
    const first = await queue.take(1);
    await fail(queue, 2);
    await queue.pass(4_000);
    await queue.settle(first, { action: "fail" });
    await queue.failOver();
    await queue.pass(5_999);
    expect(await queue.counts()).toEqual({ dead: 3, waiting: 1 });
    await queue.pass(1);
    expect(await queue.counts()).toEqual({ dead: 1, waiting: 1 });
    await queue.pass(4_000);
    expect(await queue.counts()).toEqual({ waiting: 1 });
  });

  it("get the whole time again when they die after a revival", async () => {
    const queue = await withJobs(1, { keepDeadMs });
    await fail(queue, 1);
    await queue.pass(9_000);
    await queue.run(queue.queues.revive(1, { states: ["dead"] }));
    await fail(queue, 1);
    await queue.pass(9_000);
    expect(await queue.counts()).toEqual({ dead: 1 });
  });

  it("stay without the setting, and then expire in bounded steps", async () => {
    const queue = await withJobs(5, {}, { stepJobsMax: 3 });
    await fail(queue, 5);
    await queue.pass(100 * keepDeadMs);
    expect(await queue.counts()).toEqual({ dead: 5 });
    await queue.define({ queues: [{ ...MAIL, keepDeadMs, isPaused: true }] });
    expect(await queue.counts()).toEqual({ dead: 2 });
    await queue.pass(1_000);
    expect(await queue.counts()).toEqual({});
  });

  it("are logged at most once a minute, and when their queue is deleted", async () => {
    const queue = await withJobs(4, { keepDeadMs });
    const info = vi.spyOn(queue.context.logger, "info");
    onTestFinished(() => info.mockRestore());
    for (let round = 0; round < 4; round++) {
      await fail(queue, 1);
      await queue.pass(keepDeadMs);
    }
    await queue.define({ queues: [] });
    const lines = info.mock.calls.filter(([, text]) => text.includes("keepDeadMs"));
    expect(lines.map(([fields]) => fields)).toMatchObject([
      { queue: "mail", jobCount: 1 },
      { queue: "mail", jobCount: 3 },
    ]);
  });

  it("free their records and end QUEUE_FULL when they expire", async () => {
    const queue = await withJobs(2);
    const { replica, log } = queue.partition;
    await fail(queue, 1);
    await queue.settle(await queue.take(1), { action: "done" });
    log.files = [0, 1].map((at) => {
      return {
        sizeBytes: 100,
        maxTimestampMs: 0,
        createdMs: 0,
        baseOffset: at,
        nextOffset: at + 1,
      };
    });
    await queue.define({ queues: [{ ...MAIL, keepDeadMs }], removesDone: true, holdMaxBytes: 100 });
    await expect(queue.add([{}])).rejects.toMatchObject({ code: "QUEUE_FULL" });
    const withOldSettings = { mayExpire: false };
    await queue.pass(keepDeadMs, withOldSettings);
    expect(await queue.counts()).toHaveProperty("dead");
    await queue.pass(1_000);
    await queue.pass(1_000, withOldSettings);
    expect(replica.logStartOffset).toBe(0);
    await queue.pass(1_000);
    expect(replica.logStartOffset).toBe(2);
    await queue.add([{}]);
  });
});
