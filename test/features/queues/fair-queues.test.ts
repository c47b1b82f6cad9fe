// Fairness and the limit for each key, through the SDK and real brokers.
import { present, silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Queue, Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { isRequired } from "../../kit/skips.ts";

const BACKLOG = isRequired("slow") ? 200_000 : 20_000;
const FAIR = { fairBy: "key", lockMs: 600_000 } as const;

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

function jobs(key: string, length: number) {
  return Array.from({ length }, () => ({ key, value: key }));
}

function until(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { timeout: DEADLINES.waitMs, interval: 10 });
}

/** Starts a worker whose handlers, after the first `quickCount`, run until the test ends them. */
async function gatedWorker(queue: Queue, concurrency: number, quickCount = 0) {
  const running: { readonly tenant: string | null; finish(): void }[] = [];
  let quickLeft = quickCount;
  const worker = await queue.work({
    concurrency,
    handler: async (job) => {
      if (quickLeft-- > 0) return;
      const end = Promise.withResolvers<void>();
      running.push({ tenant: job.text(), finish: () => end.resolve() });
      await end.promise;
    },
  });
  const close = async () => {
    const closing = worker.close();
    quickLeft = Infinity;
    for (const job of running) job.finish();
    await closing;
  };
  return { running, [Symbol.asyncDispose]: close };
}

async function killLeaderOf(name: string) {
  const { leader } = present((await log.admin().describeQueue(name)).partitions[0], "a partition");
  await cluster.killBroker(leader);
  return { [Symbol.asyncDispose]: () => cluster.startBroker(leader) };
}

describe("a fair queue", () => {
  it(`hands out a new tenant's job next, behind ${BACKLOG} others and after an election`, async () => {
    await log.admin().createQueue({ name: "exports", ...FAIR });
    await using queue = log.queue({ name: "exports" });
    for (let count = 0; count <= BACKLOG; count += 10_000)
      await queue.addBatch(jobs("big", 10_000));
    // After so many quick jobs, the worker of a plain queue would prefetch.
    await using worker = await gatedWorker(queue, 4, 200);
    const { running } = worker;
    await until(() => expect(running).toHaveLength(4));
    const nextTenantAfterAdding = async (tenant: string) => {
      await queue.add({ key: tenant, value: tenant });
      await until(async () => expect(await queue.counts()).toMatchObject({ locked: 4 }));
      running.shift()?.finish();
      await until(() => expect(running).toHaveLength(4));
      return running.at(-1)?.tenant;
    };
    expect(await nextTenantAfterAdding("small")).toBe("small");
    await using _ = await killLeaderOf("exports");
    expect(await nextTenantAfterAdding("tiny")).toBe("tiny");
    expect((await queue.counts()).waiting).toBeGreaterThan(BACKLOG);
  });

  it("limits each key over all workers and partitions, and follows changes", async () => {
    const [admin, name] = [log.admin(), "limited"];
    await admin.createQueue({ name, partitions: 3, maxRunningPerKey: 2, ...FAIR });
    await using queue = log.queue({ name });
    const sizes = Object.entries({ añn: 9, bob: 8, cy: 7, dee: 6, "": 1 });
    await queue.addBatch(sizes.flatMap(([key, size]) => jobs(key, size)));
    await using first = await gatedWorker(queue, 20);
    await using second = await gatedWorker(queue, 20);
    const untilLimitedTo = (limit: number) =>
      until(async () => {
        const keys = sizes.map(([key, size]) => {
          const locked = Math.min(size, limit);
          return { key, waiting: size - locked, locked, isAtLimit: size >= limit };
        });
        const { busiestKeys, counts } = await admin.describeQueue(name);
        expect(busiestKeys).toMatchObject(keys);
        expect(first.running.length + second.running.length).toBe(counts.locked);
      });
    await untilLimitedTo(2);
    await using _ = await killLeaderOf(name);
    await untilLimitedTo(2);
    await admin.alterQueue(name, { maxRunningPerKey: 3 });
    await untilLimitedTo(3);
    await admin.alterQueue(name, { maxRunningPerKey: null });
    await untilLimitedTo(Infinity);
  });
});
