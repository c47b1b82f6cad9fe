// A backlog is pushed to endpoints that are healthy, partly failing, throttled, down and broken.
import { describe, expect, it } from "vitest";
import { type Endpoint, PushedBacklog, type Reply } from "./pushed-backlog.ts";

const MINUTE_MS = 60_000;
const ONE_ATTEMPT = { queue: { attempts: 1 } };

/** Jobs take between 0.9 and 1.1 seconds. */
const healthy: Endpoint = ({ job }) => ({ end: 204, afterMs: 900 + ((job * 37) % 201) });
const always =
  (end: Reply["end"], retryAfterMs?: number): Endpoint =>
  () => ({ end, retryAfterMs, afterMs: end === "timed out" ? 30_000 : 5 });

/** Fails the chosen jobs at once, and does the others. */
const failing =
  (isBad: (job: number) => boolean, end: Reply["end"]): Endpoint =>
  (push) =>
    (isBad(push.job) ? always(end) : healthy)(push);

/** Chooses about one job in `count`. Chosen jobs come in irregular runs. */
const oneIn = (count: number) => (job: number) => ((job * job * 7_919 + 13) % 10_007) % count === 0;

const countOf = (length: number, isChosen: (job: number) => boolean): number =>
  Array.from({ length }, (_, job) => job).filter(isChosen).length;

/** A platform that runs `room` jobs at a time, and responds to further requests with 429. */
function withRoomFor(room: number): Endpoint {
  let endsMs: number[] = [];
  return (push) => {
    endsMs = endsMs.filter((endMs) => endMs > push.atMs);
    if (endsMs.length >= room) return { end: 429, afterMs: 20 };
    const reply = healthy(push);
    endsMs.push(push.atMs + reply.afterMs);
    return reply;
  };
}

const pushesAfter = ({ pushes }: PushedBacklog, fromMs: number) =>
  pushes.filter(({ atMs }) => atMs >= fromMs);

/** The endpoint recovers, and does the jobs at full speed after at most the longest pause. */
async function expectRecovery(backlog: PushedBacklog, count: number): Promise<void> {
  backlog.endpoint = healthy;
  await backlog.run(33_000 + count * 100);
  expect([backlog.doneAtMs.size, await backlog.deadCount()]).toEqual([count, 0]);
}

describe("a healthy endpoint", () => {
  it("gets each job once, at full concurrency", async () => {
    const backlog = await PushedBacklog.open(300, healthy);
    await backlog.run(31_000);
    expect([backlog.doneAtMs.size, backlog.pushes.length]).toEqual([300, 300]);
    expect([await backlog.deadCount(), backlog.passedCount]).toEqual([0, 0]);
  });
});

describe("a partly failing endpoint", () => {
  it.each([
    { share: 5, concurrency: 20 },
    { share: 2, concurrency: 20 },
    { share: 5, concurrency: 1 },
  ])("loses no speed if 1 job in $share gets 500, $concurrency at a time", async (options) => {
    const { share, concurrency } = options;
    const count = concurrency * 40;
    const badCount = countOf(count, oneIn(share));
    const backlog = await PushedBacklog.open(count, failing(oneIn(share), 500), { concurrency });
    await backlog.run(MINUTE_MS);
    expect([backlog.doneAtMs.size, await backlog.deadCount()]).toEqual([
      count - badCount,
      badCount,
    ]);
    expect(backlog.pushes.length).toBe(count + 4 * badCount);
    expect(backlog.lastDoneMs).toBeLessThan(((count - badCount) / concurrency) * 1_100);
  });

  it.each([
    { end: 500, workerCount: 4, concurrency: 5 },
    { end: 502, workerCount: 1, concurrency: 20 },
  ])("loses no speed if 1 job in 5 gets $end, with $workerCount workers", async (options) => {
    const goodCount = 800 - countOf(800, oneIn(5));
    const backlog = await PushedBacklog.open(800, failing(oneIn(5), options.end), options);
    await backlog.run((goodCount / 20) * 1_100);
    expect(backlog.doneAtMs.size).toBe(goodCount);
    expect(await backlog.deadCount()).toBeGreaterThan(0);
  });

  it("gets good jobs that are behind broken ones within a second for each", async () => {
    const backlog = await PushedBacklog.open(
      45,
      failing((job) => job < 40, 500),
    );
    await backlog.run(40_000);
    expect(backlog.doneAtMs.size).toBe(5);
  });

  it("retries a few bad jobs at their own backoff, although no other job runs", async () => {
    const backlog = await PushedBacklog.open(
      5,
      failing((job) => job > 0, 500),
    );
    await backlog.run(20_000);
    expect([await backlog.deadCount(), [...backlog.states]]).toEqual([4, ["healthy"]]);
  });

  it.each([500, 502, 429])("starts all new jobs after one job has kept getting %i", async (end) => {
    const backlog = await PushedBacklog.open(1, always(end));
    await backlog.run(MINUTE_MS);
    backlog.endpoint = () => ({ end: 204, afterMs: MINUTE_MS });
    await backlog.add(9);
    await backlog.run(500);
    expect(backlog.pushes.filter(({ job }) => job > 0)).toHaveLength(9);
  });

  it.each([1, 8])("lets %i jobs that cause a 502 die once others succeed", async (count) => {
    const backlog = await PushedBacklog.open(
      count,
      failing((job) => job < count, 502),
    );
    await backlog.run(20 * MINUTE_MS);
    expect(await backlog.deadCount()).toBe(0);
    for (let added = 1; added <= 20; added++) {
      await backlog.add(1);
      await backlog.run(5_000);
      expect(backlog.doneAtMs.size).toBe(added);
      await backlog.run(30_000);
    }
    expect(await backlog.deadCount()).toBe(count);
  });
});

describe("a throttled endpoint", () => {
  it.each([
    { room: 9, workerCount: 1 },
    { room: 5, workerCount: 1 },
    { room: 1, workerCount: 1 },
    { room: 9, workerCount: 2 },
  ])("with room for $room is kept busy by $workerCount workers", async ({ room, workerCount }) => {
    const count = room * 40;
    const backlog = await PushedBacklog.open(count, withRoomFor(room), { workerCount });
    await backlog.run(45_000);
    expect([backlog.doneAtMs.size, await backlog.deadCount()]).toEqual([count, 0]);
    expect(backlog.pushes.filter(({ attempt }) => attempt > 1)).toEqual([]);
    // A worker tries a higher concurrency about once a second, which costs one or two requests.
    expect(backlog.pushes.length - count).toBeLessThan(workerCount * 2 * 45);
  });

  it("gets the full concurrency again soon after its limit is lifted", async () => {
    const backlog = await PushedBacklog.open(400, withRoomFor(1));
    await backlog.run(10_000);
    backlog.endpoint = healthy;
    await backlog.run(44_000);
    expect(backlog.doneAtMs.size).toBe(400);
  });

  it.each([undefined, 1_000, 20_000])(
    "that refuses everything with a Retry-After of %s ms costs no attempt",
    async (retryAfterMs) => {
      const backlog = await PushedBacklog.open(200, always(429, retryAfterMs));
      await backlog.run(5 * MINUTE_MS);
      const requestsMax = (4 * MINUTE_MS) / (retryAfterMs ?? 1_000);
      expect(pushesAfter(backlog, MINUTE_MS).length).toBeLessThanOrEqual(requestsMax);
      await expectRecovery(backlog, 200);
      expect(backlog.pushes.filter(({ attempt }) => attempt > 1)).toEqual([]);
    },
  );

  it("delays a job that always gets 429 as it asks, and does not slow the others", async () => {
    const backlog = await PushedBacklog.open(300, (push) =>
      (push.job === 3 ? always(429, 2_000) : healthy)(push),
    );
    await backlog.run(32_000);
    expect(backlog.doneAtMs.size).toBe(299);
    expect(backlog.pushes.filter(({ job }) => job === 3).length).toBeLessThanOrEqual(16);
  });
});

describe("an endpoint that is down", () => {
  it.each(["unsent", "disconnected", 503, 521] as const)(
    "(%s) gets two requests a minute, and kills no job in an hour",
    async (end) => {
      const backlog = await PushedBacklog.open(200, always(end));
      await backlog.run(60 * MINUTE_MS);
      expect(backlog.pushes.length).toBeLessThan(20 + 2 * 60 + 10);
      await expectRecovery(backlog, 200);
    },
  );

  it.each([1, 2])("leaves a job alive that has used its attempts on %i workers", async (count) => {
    const backlog = await PushedBacklog.open(20, healthy, { workerCount: count });
    await backlog.run(5_000);
    backlog.endpoint = always(530);
    await backlog.add(1);
    await backlog.run(10 * MINUTE_MS);
    expect(backlog.pushes.at(-1)).toMatchObject({ job: 20, attempt: 5 });
    expect(backlog.pushes.length).toBeLessThan(20 + count * 35);
    await expectRecovery(backlog, 21);
  });

  it("gets a single job that cannot be sent at growing pauses", async () => {
    const backlog = await PushedBacklog.open(1, always("unsent"));
    await backlog.run(10 * MINUTE_MS);
    expect(backlog.pushes.length).toBeLessThan(15 + 2 * 10);
    await expectRecovery(backlog, 1);
  });

  it("costs even a job with one attempt nothing while no request is sent", async () => {
    const backlog = await PushedBacklog.open(200, always("unsent"), ONE_ATTEMPT);
    await backlog.run(10 * MINUTE_MS);
    await expectRecovery(backlog, 200);
  });
});

describe("a broken endpoint", () => {
  it.each([500, 401, "timed out"] as const)(
    "(%s) gets one untried job a second at most, and kills none in ten minutes",
    async (end) => {
      const backlog = await PushedBacklog.open(200, always(end));
      await backlog.run(MINUTE_MS);
      expect(backlog.pushes.length).toBeLessThan(15 + 60);
      await backlog.run(9 * MINUTE_MS);
      expect(backlog.pushes.filter(({ attempt }) => attempt > 1).length).toBeLessThan(20);
      await expectRecovery(backlog, 200);
    },
  );

  it("kills no job of a queue without a backoff, which offers the same job again", async () => {
    const options = { concurrency: 1, queue: { attempts: 10, backoffMs: 0 } };
    const backlog = await PushedBacklog.open(200, always(500), options);
    await backlog.run(MINUTE_MS);
    expect(await backlog.deadCount()).toBe(0);
    expect(backlog.pushes.length).toBeLessThan(5 * 10 + 60);
  });

  it("kills no job after a restart of the worker, or after a single success", async () => {
    const backlog = await PushedBacklog.open(100, always(500));
    await backlog.run(2 * MINUTE_MS);
    backlog.restartWorkers();
    await backlog.run(2 * MINUTE_MS);
    expect(await backlog.deadCount()).toBe(0);

    const flapping = await PushedBacklog.open(100, always(500));
    await flapping.run(2 * MINUTE_MS);
    flapping.endpoint = failing((job) => job < 100, 500);
    await flapping.add(1);
    await flapping.run(2 * MINUTE_MS);
    expect([flapping.doneAtMs.size, await flapping.deadCount()]).toEqual([1, 0]);
  });

  it.each([500, 503, 429])(
    "(%i) gets jobs with one attempt once, at growing pauses",
    async (end) => {
      const backlog = await PushedBacklog.open(200, always(end), ONE_ATTEMPT);
      await backlog.run(5 * MINUTE_MS);
      const { pushes } = backlog;
      expect(pushes.length).toBeLessThan(15 + 5 + 2 * 5);
      expect(new Set(pushes.map(({ job }) => job)).size).toBe(pushes.length);
      expect(await backlog.deadCount()).toBe(pushes.length);
    },
  );

  it("keeps the growing pauses for a job whose own limit is one attempt", async () => {
    const jobs = Array.from({ length: 200 }, (_, job) => (job % 2 === 0 ? { attempts: 1 } : {}));
    const backlog = await PushedBacklog.open(jobs, always(500));
    await backlog.run(MINUTE_MS);
    expect(await backlog.deadCount()).toBeLessThan(15);
    expect(backlog.pushes.length).toBeGreaterThan(25);
  });
});
