import { present } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import type { QueueDefinition } from "../core/queue-definition.ts";
import type { TakenJobs } from "../ports/partition-queues.ts";
import { MAIL, offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const HOUR_MS = 3_600_000;
const RATE = { max: 5, perMs: 1_000 };
const REQUEST = { worker: "ann", maxJobs: 100, maxBytes: 1 << 20 };

async function backlog(settings: Partial<QueueDefinition> = {}): Promise<QueueHarness> {
  const queue = await QueueHarness.open(settings);
  await queue.add(Array.from({ length: 30 }, () => ({})));
  return queue;
}

async function takenAfter(queue: QueueHarness, durationMs: number): Promise<number> {
  await queue.pass(durationMs);
  return offsetsOf(await queue.take()).length;
}

function hold(queue: QueueHarness, taken: TakenJobs | undefined, delayMs: number) {
  const answer = { action: "release", delayMs, holdsQueue: true } as const;
  return queue.settle(taken, answer);
}

const CHANGES_OF_LEADER = Object.entries({
  "a failover": (queue: QueueHarness) => queue.failOver(),
  "a restart": async ({ queues }: QueueHarness) => queues.restore(queues.save()),
  "a reset": (queue: QueueHarness) => queue.run(queue.queues.reset(1, 0)),
});

describe("a rate", () => {
  it("holds in a sliding window, and counts retries", async () => {
    const queue = await backlog({ rate: RATE });
    await queue.settle(await queue.take(2), { action: "retry", delayMs: 0 });
    expect(await takenAfter(queue, 600)).toBe(3);
    expect(queue.queues.status(1)?.throttle).toEqual({
      reason: "rate",
      untilMs: queue.nowMs + 401,
    });
    expect(await takenAfter(queue, 400)).toBe(0);
    expect(await takenAfter(queue, 1)).toBe(2);
    expect(await takenAfter(queue, 600)).toBe(3);
  });

  it("wakes workers when the next job may go, and not before", async () => {
    const queue = await backlog({ rate: { max: 5, perMs: 300 } });
    await queue.take();
    const onWork = vi.fn<() => void>();
    queue.queues.onWork(onWork);
    await queue.partition.time.advanceAsync(300);
    expect(onWork).not.toHaveBeenCalled();
    await queue.partition.time.advanceAsync(1);
    expect(onWork).toHaveBeenCalledOnce();
  });

  it("counts jobs from their delivery, however slow the commit is", async () => {
    const queue = await backlog({ rate: RATE });
    const slow = present(queue.queues.take(1, REQUEST), "a take");
    await queue.partition.time.advanceAsync(3_000);
    expect(queue.queues.take(1, REQUEST)).toBeUndefined();
    await queue.run(slow);
    expect(await takenAfter(queue, 1_000)).toBe(0);
    expect(await takenAfter(queue, 1)).toBe(5);
  });

  it("counts a delivery that the previous leader could not log", async () => {
    const queue = await backlog({ rate: RATE });
    await queue.take();
    await queue.failOver();
    expect(await takenAfter(queue, 1_000)).toBe(0);
    expect(await takenAfter(queue, 1)).toBe(5);
  });

  it.each(CHANGES_OF_LEADER)("keeps its credit and its window through %s", async (_, change) => {
    const queue = await backlog({ rate: { max: 5, perMs: 24 * HOUR_MS } });
    await queue.settle(await queue.take(3), { action: "done" });
    await queue.pass(23 * HOUR_MS);
    await queue.pass(0);
    await change(queue);
    expect(await takenAfter(queue, 0)).toBe(2);
    expect(await takenAfter(queue, HOUR_MS)).toBe(0);
    expect(await takenAfter(queue, 1)).toBe(3);
  });

  it("changes at once, and still counts the jobs from before", async () => {
    const queue = await backlog({ rate: RATE });
    const takenWith = async (rate: QueueDefinition["rate"], afterMs = 0) => {
      await queue.define({ queues: [{ ...MAIL, rate }] });
      return await takenAfter(queue, afterMs);
    };
    await queue.take();
    expect(await takenWith({ max: 7, perMs: 1_000 })).toBe(2);
    expect(await takenWith({ max: 1, perMs: 1_000 }, 5_000)).toBe(1);
    expect(await takenWith({ max: 10, perMs: 60_000 })).toBe(2);
    expect(await takenWith(undefined)).toBe(20);
  });
});

it("maxRunning counts the locks of every leader, until they are settled or expire", async () => {
  const queue = await backlog({ maxRunning: 3 });
  const first = await queue.take(100, { waitingWorkerCount: 3 });
  await queue.failOver();
  expect(await takenAfter(queue, 0)).toBe(2);
  expect(queue.queues.status(1)?.throttle).toEqual({ reason: "maxRunning" });
  await queue.settle(first, { action: "done" });
  expect(queue.queues.status(1)?.throttle).toBeUndefined();
  expect(await takenAfter(queue, 0)).toBe(1);
  await queue.define({ queues: [{ ...MAIL, maxRunning: 2 }] });
  expect(await takenAfter(queue, 0)).toBe(0);
  expect(await takenAfter(queue, 2 * MAIL.lockMs)).toBe(2);
});

describe("a hold", () => {
  it.each(CHANGES_OF_LEADER)("keeps its length through clock jumps and %s", async (_, change) => {
    const queue = await backlog();
    await hold(queue, await queue.take(1), HOUR_MS);
    const { time } = queue.partition;
    const wallMs = vi.spyOn(time, "wallMs").mockReturnValue(queue.nowMs + 100 * HOUR_MS);
    expect(await takenAfter(queue, HOUR_MS / 2)).toBe(0);
    await queue.pass(0);
    await change(queue);
    wallMs.mockRestore();
    expect(await takenAfter(queue, HOUR_MS / 2)).toBe(0);
    expect(await takenAfter(queue, 1)).toBe(30);
  });

  it("never shortens an earlier one, and is not renewed by a repeated request", async () => {
    const queue = await backlog();
    const [first, second] = [await queue.take(1), await queue.take(1)];
    await hold(queue, first, HOUR_MS);
    await hold(queue, second, 1_000);
    expect(await takenAfter(queue, 2_000)).toBe(0);
    await queue.run(queue.queues.endHold(1));
    expect(await hold(queue, first, HOUR_MS)).toHaveLength(1);
    expect(await takenAfter(queue, 0)).toBe(30);
  });

  it("takes back jobs whose lock is still committing, and they do not count", async () => {
    const queue = await backlog({ rate: RATE });
    const first = await queue.take(1);
    const committing = present(queue.queues.take(1, REQUEST), "a take");
    await hold(queue, first, 100);
    expect(await queue.run(committing)).toBeUndefined();
    expect(await takenAfter(queue, 101)).toBe(4);
  });
});
