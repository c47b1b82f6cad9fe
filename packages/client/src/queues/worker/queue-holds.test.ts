import { sleep } from "@stratalog/base";
import { expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";
import type { WorkOptions } from "./work-options.ts";

async function start(script: ScriptedQueue, handler: WorkOptions["handler"]): Promise<void> {
  const starting = script.log.queue({ name: "mail" }).work({ handler });
  await script.time.advanceAsync(200);
  await starting;
}

it("a worker gives back its prefetched jobs when another one holds the queue", async () => {
  const script = new ScriptedQueue();
  await start(script, () => sleep(script.time, 1));
  script.add(1_000);
  await script.time.advanceAsync(200);
  script.announce({ wasHeld: true });
  await script.time.advanceAsync(0);
  expect(script.settled().filter((job) => job.endsWith("release")).length).toBeGreaterThan(10);
});

it("a worker prefetches nothing where the broker forbids it", async () => {
  const script = new ScriptedQueue();
  await start(script, () => sleep(script.time, 1));
  script.announce({ layout: { partitionCount: 1, partitions: [0], forbidsPrefetch: true } });
  script.add(100);
  await script.time.advanceAsync(1_000);
  expect(script.settled()).toHaveLength(100);
  expect(script.asks.filter((ask) => ask.start !== "JOB_START_AT_ONCE")).toEqual([]);
});
