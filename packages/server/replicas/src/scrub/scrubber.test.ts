import { type Clock, silentLogger, sleep } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import type { RepairedRangeView } from "@stratalog/services";
import { expect, it } from "vitest";
import type { Load } from "../copy/load-watch.ts";
import { scrubPace } from "./scrub-pace.ts";
import { StoredScrub } from "./scrub-state.ts";
import type { ScrubbedReplica } from "./scrubbed-replica.ts";
import { Scrubber } from "./scrubber.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
const ALL = ["1:1", "1:11", "1:21", "1:keys", "2:1", "2:11", "2:21", "2:keys"];
const RANGE = { topic: "orders", partition: 0, fromOffset: 3, toOffset: 5 };

/** Two replicas of three segments, each of which takes a minute to read. */
class Rig {
  readonly time = new ManualTime();
  readonly store = new MemoryKeyValueStore();
  readonly reads: string[] = [];
  readonly faults = new Map<string, "damaged" | "fails">();
  settled = Promise.resolve();
  wallShiftMs = 0;
  segmentCount = 3;
  onRepaired: (range: RepairedRangeView) => void = () => {};

  async start(config: { isEnabled?: boolean } = {}): Promise<Scrubber> {
    const { time } = this;
    const stored = new StoredScrub(this.store, silentLogger);
    await stored.load();
    const wallMs = (): number => 1e12 + time.monotonicMs() + this.wallShiftMs;
    const wallClock: Clock = {
      monotonicMs: () => time.monotonicMs(),
      wallMs,
      slowestWallMs: () => wallMs() - Math.max(0, this.wallShiftMs),
    };
    const scrubber = new Scrubber({
      config: { isEnabled: true, intervalMs: WEEK_MS, ...config },
      replicas: {
        isComplete: () => true,
        groups: () => [2, 1],
        find: (group) => this.#replica(group),
      },
      repairs: {
        status: () => ({ damaged: [], repairedCount: 0, repairedBytes: 0 }),
        onRepaired: (listener) => (this.onRepaired = listener),
        settled: () => this.settled,
      },
      stored,
      openPace: (signal) => ({ admit: () => sleep(time, MINUTE_MS, signal) }),
      wallClock,
      time: { clock: time, timers: time },
      logger: silentLogger,
    });
    scrubber.start();
    return scrubber;
  }

  /** Lets time pass in steps that promises can follow. */
  async pass(minutes: number): Promise<void> {
    for (let step = 0; step < 2 * minutes; step++) {
      this.time.advance(MINUTE_MS / 2);
      for (let count = 0; count < 30; count++) await Promise.resolve();
    }
  }

  #replica(group: number): ScrubbedReplica {
    const read = (name: string) => {
      this.reads.push(name);
      const fault = this.faults.get(name);
      if (fault === "fails") throw new Error("too many open files");
      return fault ?? "intact";
    };
    return {
      name: `orders/${group}`,
      segments: () =>
        Array.from({ length: this.segmentCount }, (_, at) => {
          return { baseIndex: 10 * at + 1, lastIndex: 10 * at + 10, sizeBytes: 100 };
        }),
      verifySegment: async (baseIndex, pace) => {
        await pace.admit(100);
        return read(`${group}:${baseIndex}`);
      },
      saveSnapshot: async () => {},
      keyIndexBytes: 0,
      verifyKeyIndex: async () => read(`${group}:keys`),
    };
  }
}

it("reads everything soon after the first start, and again a week after that pass", async () => {
  const rig = new Rig();
  const scrubber = await rig.start();
  await rig.pass(9);
  expect(rig.reads).toEqual([]);
  await rig.pass(11);
  expect(rig.reads).toEqual(ALL);
  expect(scrubber.describe()).toMatchObject({ passCount: 1, lastPass: { verifiedBytes: 600 } });
  rig.time.advance(WEEK_MS - 30 * MINUTE_MS);
  await rig.pass(20);
  expect(rig.reads).toEqual(ALL);
  await rig.pass(30);
  expect(rig.reads).toEqual([...ALL, ...ALL]);
});

it("reads and stores nothing while it is turned off", async () => {
  const rig = new Rig();
  const scrubber = await rig.start({ isEnabled: false });
  rig.time.advance(3 * WEEK_MS);
  await rig.pass(30);
  expect(scrubber.isOverdue).toBe(false);
  await scrubber.stop();
  expect([rig.reads, await rig.store.get("scrub")]).toEqual([[], undefined]);
});

it.each(["stop", "crash"])("continues where it was after a %s", async (end) => {
  const rig = new Rig();
  const first = await rig.start();
  first.startPass();
  await rig.pass(5);
  expect(first.describe().runningPass).toMatchObject({ verifiedBytes: 400, totalBytes: 600 });
  const beforeStop = await rig.store.get("scrub");
  await first.stop();
  if (end === "crash") {
    await rig.store.write([{ type: "put", key: "scrub", value: beforeStop! }], { sync: true });
  }
  const second = await rig.start();
  await rig.pass(5);
  expect(rig.reads).toEqual(ALL);
  expect(second.describe()).toMatchObject({ passCount: 1, lastPass: { verifiedBytes: 600 } });
});

it("a request joins the running pass, which ends although the logs grow", async () => {
  const rig = new Rig();
  const scrubber = await rig.start({ isEnabled: false });
  scrubber.startPass();
  await rig.pass(5);
  scrubber.startPass();
  rig.segmentCount = 50;
  await rig.pass(5);
  expect(rig.reads).toEqual(ALL);
});

it("ends a pass only after the repairs, and remembers them across a restart", async () => {
  const rig = new Rig();
  let settle = (): void => {};
  rig.settled = new Promise((resolve) => (settle = resolve));
  const scrubber = await rig.start();
  scrubber.startPass();
  await rig.pass(8);
  expect(scrubber.describe().passCount).toBe(0);
  const repaired = { ...RANGE, source: "broker 2", atMs: 7 };
  rig.onRepaired(repaired);
  settle();
  await rig.pass(1);
  await scrubber.stop();
  const view = (await rig.start()).describe();
  expect(view).toMatchObject({ lastPass: { repairedRangeCount: 1 }, repaired: [repaired] });
});

it("counts a replica that cannot be read and a damaged key index, and goes on", async () => {
  const rig = new Rig();
  rig.faults.set("1:11", "fails").set("2:keys", "damaged");
  const scrubber = await rig.start();
  scrubber.startPass();
  await rig.pass(8);
  const { lastPass } = scrubber.describe();
  expect(lastPass).toMatchObject({ unverifiedReplicaCount: 1, rebuiltIndexCount: 1 });
});

it("is overdue a week after a pass was due, and not because the wall clock jumps", async () => {
  const rig = new Rig();
  const scrubber = await rig.start();
  await rig.pass(20);
  rig.wallShiftMs = 100 * DAY_MS;
  await rig.pass(20);
  expect([scrubber.isOverdue, rig.reads]).toEqual([false, ALL]);
  rig.settled = new Promise(() => {});
  rig.time.advance(2 * WEEK_MS);
  expect(scrubber.isOverdue).toBe(true);
  await rig.pass(20);
  await scrubber.stop();
});

it("does not wait for years after a pass whose wall clock was far ahead", async () => {
  const rig = new Rig();
  rig.wallShiftMs = 1_000 * DAY_MS;
  const first = await rig.start();
  await rig.pass(20);
  await first.stop();
  rig.wallShiftMs = 0;
  await rig.start();
  await rig.pass(20);
  expect(rig.reads).toEqual([...ALL, ...ALL]);
});

it.each<[Load, number]>([
  ["idle", 100],
  ["busy", 250],
  ["producers", 500],
])("under the load %s, a MiB that takes 10 ms is read every %i ms", async (load, periodMs) => {
  const time = new ManualTime();
  const ended = new AbortController();
  const pace = scrubPace({
    time: { clock: time, timers: time },
    watch: { load: () => load },
    bytesPerSecond: 10 * 2 ** 20,
    signal: ended.signal,
  });
  time.advance(10);
  let isAdmitted = false;
  void pace.admit(2 ** 20).then(() => (isAdmitted = true));
  while (!isAdmitted) {
    time.advance(1);
    for (let count = 0; count < 10; count++) await Promise.resolve();
  }
  expect(time.monotonicMs()).toBe(periodMs);
  ended.abort();
  await expect(pace.admit(1)).rejects.toThrow();
});
