import { sleep } from "@stratalog/base";
import { expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";

const concurrency = 10;

/** Counts the jobs of two simulated seconds, once the worker has found its pace. */
async function work(roundTripMs: number, handlerMs: number) {
  const script = new ScriptedQueue();
  script.roundTripMs = roundTripMs;
  script.add(10_000);
  let count = 0;
  const handler = () =>
    sleep(script.time, handlerMs).then(() => {
      count++;
    });
  void script.log.queue({ name: "mail" }).work({ concurrency, handler });
  await script.time.advanceAsync(20 * roundTripMs);
  count = 0;
  await script.time.advanceAsync(2_000);
  return { script, busyShare: (count * handlerMs) / (concurrency * 2_000) };
}

it.each([
  [30, 20],
  [30, 100],
  [150, 20],
])("a worker %i ms away keeps its slots busy with jobs of %i ms", async (awayMs, handlerMs) => {
  const { script, busyShare } = await work(awayMs, handlerMs);
  expect(busyShare).toBeGreaterThan(0.85);
  expect(script.settled().filter((job) => job.endsWith("release"))).toEqual([]);
});

it.each([
  [2, 20],
  [30, 200],
])("a worker %i ms away leaves jobs of %i ms to others", async (awayMs, handlerMs) => {
  const { script } = await work(awayMs, handlerMs);
  expect(new Set(script.asks.map(({ start }) => start))).toEqual(new Set(["JOB_START_AT_ONCE"]));
});
