// The bounds of one partition's queues that its leader keeps, at their real size.
import { CODES_MAX, FAILURES_MAX, QUEUE_LIMITS } from "@stratalog/queues";
import { expect, it } from "vitest";
import { QueueHarness } from "../../packages/features/queues/src/testing/queue-harness.ts";

async function withJobs(count: number): Promise<QueueHarness> {
  const harness = await QueueHarness.open();
  await harness.add(Array.from({ length: count }, () => ({})));
  return harness;
}

/** Makes each of so many jobs a dead letter, and lists their failures. */
async function failures(
  count: number,
  failureOf: (offset: number) => { code: string; message: string },
) {
  const harness = await withJobs(count);
  for (let taken = await harness.take(1_000); taken; taken = await harness.take(1_000)) {
    const holder = { token: taken.token };
    const offsets = taken.jobs.flatMap((run) =>
      Array.from({ length: run.count }, (_, at) => run.offset + at),
    );
    const failed = offsets.map((offset) => {
      return { offset, count: 1, holder, action: "fail", failure: failureOf(offset) } as const;
    });
    await harness.run(harness.queues.settle(1, failed));
  }
  const listed = [];
  for (let fromOffset: number | undefined = 0; fromOffset !== undefined;) {
    const page = await harness.run(
      harness.queues.peek(1, { states: ["dead"], maxJobs: 1_000, fromOffset }),
    );
    listed.push(...page.jobs.map(({ failure }) => failure));
    fromOffset = page.nextOffset;
  }
  return listed;
}

it("a partition has up to locksMax locks, and hands out more when one ends", async () => {
  const harness = await withJobs(QUEUE_LIMITS.locksMax + 1);
  const request = { worker: "ann", maxJobs: 1, maxBytes: 1 };
  const takes = Array.from({ length: QUEUE_LIMITS.locksMax + 1 }, () =>
    harness.queues.take(1, request),
  );
  const taken = await harness.run(Promise.all(takes.filter((take) => take !== undefined)));
  expect([taken.length, harness.queues.status(1)?.bounds]).toEqual([
    QUEUE_LIMITS.locksMax,
    ["locks"],
  ]);
  await harness.settle(taken[0], { action: "done" });
  expect(await harness.take()).toBeDefined();
});

it("a failure keeps 64 bytes of its code and 200 of its message", async () => {
  const listed = await failures(1, () => ({ code: "c".repeat(65), message: "m".repeat(201) }));
  expect(listed).toEqual([{ code: "c".repeat(64), message: "m".repeat(200) }]);
});

it("older failures than FAILURES_MAX lose their message, and their code beyond CODES_MAX", async () => {
  const oldCount = CODES_MAX + 1;
  const listed = await failures(FAILURES_MAX + oldCount, (offset) => ({
    code: `E${offset}`,
    message: "m",
  }));
  expect(listed.findIndex((failure) => failure?.message === "m")).toBe(oldCount);
  const withCode = listed.slice(0, oldCount).filter((failure) => failure?.code.startsWith("E"));
  // Three codes are the queue's own.
  expect(withCode).toHaveLength(CODES_MAX - 3);
});
