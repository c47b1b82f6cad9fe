import { CodedError } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ANONYMOUS, type Principal } from "../access/principal.ts";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";
import type { JobsAnswer, JobsRequest } from "./work-request.ts";

const NOT_LEADER = new CodedError("NOT_LEADER", "broker 2 leads");
const DONE = { offset: 0, count: 1, holder: { token: 1 }, action: "done" } as const;

async function open(partitionCount = 1) {
  const rig = await scriptedQueue(partitionCount);
  const wait = { sources: [{ queue: rig.queue }], maxWaitMs: 5_000, signal: rig.call.signal };
  const take = (request: Partial<JobsRequest> = {}, principal: Principal = ANONYMOUS) =>
    rig.services.work.take(
      { ...wait, worker: "ann", maxJobs: 1, maxBytes: 1 << 20, ...request },
      principal,
    );
  return { ...rig, take, watch: () => rig.services.work.awaitWork(wait, ANONYMOUS) };
}

/** Jobs by partition. */
function shares({ taken }: JobsAnswer): Record<number, number | undefined> {
  return Object.fromEntries(taken.map(({ partition, jobs }) => [partition, jobs[0]?.count]));
}

describe("waiting workers", () => {
  it("are served in their order, and one job disturbs none of the others", async () => {
    const { take, at, time } = await open();
    const served: number[] = [];
    for (let worker = 0; worker < 1_000; worker++) {
      void take().then(({ taken }) => taken.length > 0 && served.push(worker));
    }
    for (const _ of [1, 2, 3]) {
      at(0).takeCount = 0;
      at(0).add(1);
      await time.advanceAsync(0);
      expect(at(0).takeCount).toBe(2);
    }
    expect(served).toEqual([0, 1, 2]);
  });

  it("get the partitions in turn, and a large credit is shared among them", async () => {
    const { take, partitions } = await open(6);
    for (const partition of partitions) partition.add(100_000);
    for (const partition of [0, 1, 2, 3, 4, 5, 0])
      expect(shares(await take())).toEqual({ [partition]: 1 });
    expect(shares(await take({ maxJobs: 10 }))).toEqual({ 1: 3, 2: 3, 3: 2, 4: 2 });
  });

  it("get one job above a strict byte limit, from each partition in time", async () => {
    const { take, partitions } = await open(4);
    for (const partition of partitions) partition.add(100);
    const served = new Set<number>();
    for (let count = 0; count < 100; count++) {
      const { taken } = await take({ maxJobs: 4, maxBytes: 500, isByteLimitStrict: true });
      expect(taken).toHaveLength(1);
      served.add(taken[0].partition);
    }
    expect(served.size).toBe(4);
    const actions = partitions.flatMap(({ settled }) => settled.map(({ action }) => action));
    expect(actions).toEqual(Array(300).fill("release"));
  });

  it("get at most 10,000 jobs at a time", async () => {
    const { take, at } = await open();
    at(0).add(20_000);
    expect(shares(await take({ maxJobs: 10_001 }))).toEqual({ 0: 10_000 });
  });

  it("learn how long they waited before the lock began, not before it committed", async () => {
    const { take, at, time } = await open();
    const commit = Promise.withResolvers<void>();
    at(0).commit = commit.promise;
    const taking = take();
    await time.advanceAsync(700);
    at(0).add(1);
    await time.advanceAsync(100);
    commit.resolve();
    expect((await taking).taken[0]?.waitedMs).toBe(700);
  });

  it("get the jobs whose lock was on its way when they gave up", async () => {
    const { take, at } = await open();
    const stop = new AbortController();
    const [first, second] = [take({ signal: stop.signal }), take({ signal: stop.signal })];
    at(0).add(1);
    stop.abort();
    expect([shares(await first), shares(await second)]).toEqual([{ 0: 1 }, {}]);
  });

  it("do not wait for a stalled partition, whose jobs go back", async () => {
    const { take, at, time } = await open(2);
    const commit = Promise.withResolvers<void>();
    at(1).commit = commit.promise;
    for (const partition of [0, 1]) at(partition).add(1);
    const taking = take({ maxJobs: 2 });
    await time.advanceAsync(0);
    await time.advanceAsync(300);
    expect(shares(await taking)).toEqual({ 0: 1 });
    commit.resolve();
    await time.advanceAsync(0);
    expect(at(1).settled).toMatchObject([{ action: "release" }]);
  });

  it("hear of another leader only for partitions that they name", async () => {
    const { take, at, queue } = await open(2);
    const [any, named] = [take(), take({ sources: [{ queue, partitions: [0] }] })];
    at(0).refusal = NOT_LEADER;
    at(0).add(0);
    expect((await named).failures).toMatchObject([{ partition: 0, error: NOT_LEADER }]);
    at(1).add(2);
    expect(await any).toMatchObject({ taken: [{ partition: 1 }], failures: [] });
    const mixed = await take({ sources: [{ queue, partitions: [0, 1, 7] }], maxJobs: 5 });
    expect(shares(mixed)).toEqual({ 1: 1 });
    expect(mixed.failures.map(({ error }) => error.code).toSorted()).toEqual([
      "NOT_LEADER",
      "UNKNOWN_TOPIC_OR_PARTITION",
    ]);
  });

  it("are served by a partition that this broker comes to lead", async () => {
    const { take, at, time } = await open();
    at(0).refusal = NOT_LEADER;
    const taking = take();
    Object.assign(at(0), { refusal: undefined, waiting: 1 });
    await time.advanceAsync(600);
    expect(shares(await taking)).toEqual({ 0: 1 });
  });

  it("are sent away when the queue is deleted", async () => {
    const { take, services, call, at } = await open();
    const refused = expect(take()).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });
    await services.queues.delete({ name: "mail" }, call);
    await refused;
    expect(at(0).listeners.size).toBe(0);
  });

  it("leave nothing behind", async () => {
    const { take, time, at, cluster } = await open();
    const listenerCount = cluster.listenerCount;
    const taking = take();
    await time.advanceAsync(20_000);
    expect(await taking).toEqual({ taken: [], failures: [] });
    expect([at(0).listeners.size, cluster.listenerCount]).toEqual([0, listenerCount]);
  });

  it("that only watch are woken one at a time, and only while jobs are left", async () => {
    const { watch, take, at, time } = await open();
    let wokenCount = 0;
    for (const _ of [1, 2, 3]) void watch().then((hasWork) => hasWork && wokenCount++);
    at(0).add(1);
    await time.advanceAsync(0);
    expect(wokenCount).toBe(1);
    await time.advanceAsync(30);
    expect(wokenCount).toBe(2);
    await take();
    await time.advanceAsync(1_000);
    expect(wokenCount).toBe(2);
  });
});

describe("a worker's request", () => {
  it("has a name of up to 128 bytes, and a delay of up to 366 days", async () => {
    const { take, services, queue } = await open();
    const invalid = { code: "INVALID_REQUEST" };
    await take({ worker: "é".repeat(64), maxWaitMs: 0 });
    for (const wrong of [
      { worker: `${"é".repeat(64)}e` },
      { worker: "" },
      { maxJobs: 0 },
      { lockMs: 999 },
    ]) {
      await expect(take(wrong)).rejects.toMatchObject(invalid);
    }
    const settle = (fields: object) =>
      services.work.settle(queue, 0, [{ ...DONE, ...fields }], ANONYMOUS);
    await settle({ delayMs: 366 * 86_400_000 });
    for (const wrong of [
      { delayMs: 366 * 86_400_000 + 1 },
      { offset: -1 },
      { count: 0 },
      { count: Number.NaN },
    ]) {
      await expect(settle(wrong)).rejects.toMatchObject(invalid);
    }
  });
});

describe("rights and quotas", () => {
  const WORKER = ["read group mail", "read topic jobs"];

  it.each(WORKER)("end a wait, and refuse settlements, when %s is revoked", async (right) => {
    const { take, cluster, services, queue } = await open();
    const secured = await SecuredCluster.of(cluster);
    const ann = await secured.user("ann", { granted: grantsOf(...WORKER) });
    const refused = expect(take({}, ann)).rejects.toMatchObject({ code: "ACCESS_DENIED" });
    await secured.user("ann", { revoked: grantsOf(right) });
    await refused;
    await expect(services.work.settle(queue, 0, [DONE], ann)).rejects.toThrow("lacks read");
  });

  it("hold for the queue that a reference means, whatever name it carries", async () => {
    const { take, cluster, queue } = await open();
    const secured = await SecuredCluster.of(cluster);
    const bob = await secured.user("bob", {
      granted: grantsOf("read group bob", "read topic jobs"),
    });
    const sources = [{ queue: { ...queue, name: "bob" } }];
    await expect(take({ sources }, bob)).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });
  });

  it("slow takes, and no settlement", async () => {
    const { take, cluster, services, queue, at, time } = await open();
    const secured = await SecuredCluster.of(cluster);
    const ann = await secured.user("ann", {
      granted: grantsOf(...WORKER),
      quota: { fetch: 10_000 },
    });
    at(0).add(100);
    await take({ maxJobs: 50 }, ann);
    const taking = take({}, ann);
    await services.work.settle(queue, 0, [DONE], ann);
    await time.advanceAsync(4_000);
    expect((await taking).taken[0]?.waitedMs).toBeGreaterThanOrEqual(3_000);
  });
});
