import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { decodeBatch, partitionOfKey, SCHEDULE_AT_HEADER } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { recover } from "./stopped-directories.ts";

// Schedules on whole brokers in simulated time.

const QUEUE = { name: "ticks", topic: "orders" };
const KEYS = Array.from({ length: 20 }, (_, number) => encodeUtf8(`key-${number}`));

/** Three brokers, and a schedule for every second in partition 0. */
async function tickingCluster(joiners = 0) {
  const cluster = await OperatedCluster.found(3, joiners);
  const { partitionCount } = await cluster.settled(cluster.services.queues.create(QUEUE, CALL));
  const ticks = {
    cluster,
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
    set(partition: number, cron = "* * * * * *") {
      const key = KEYS.find((each) => partitionOfKey(each, partitionCount) === partition)!;
      const schedule = { name: "tick", cron, job: { key, value: key, headers: [] } };
      return cluster.settled(cluster.services.schedules.set(QUEUE, schedule, CALL));
    },
    configure(set: Readonly<Record<string, string>>) {
      const change = { name: QUEUE.topic, set, reset: [] };
      return cluster.settled(cluster.services.topicConfig.change(change, CALL));
    },
    async status() {
      const { schedules } = await cluster.settled(cluster.services.schedules.list(QUEUE, CALL));
      return schedules[0]?.status;
    },
    /** Lets some seconds pass in which jobs are finished. */
    async work(seconds: number) {
      for (let left = seconds; left > 0; left--) {
        await cluster.settled(cluster.services.queues.purge(QUEUE, { states: ["waiting"] }, CALL));
        await cluster.pass(1_000);
      }
    },
    /** The scheduled times of a partition's records. */
    async times(partition = 0) {
      const batches: Uint8Array[] = [];
      for (let offset = 0, hasMore = true; hasMore;) {
        const request = { offset, maxBytes: 1 << 20, minBytes: 0, maxWaitMs: 0 };
        const read = await cluster.retried(partition, (leader) => leader.fetch(request));
        batches.push(...read.batches);
        ({ nextOffset: offset, hasMore } = read);
      }
      return batches
        .flatMap((batch) => [...decodeBatch(batch)].flatMap(({ headers }) => headers))
        .filter(({ key }) => key === SCHEDULE_AT_HEADER)
        .map(({ value }) => Number(decodeUtf8(value!)));
    },
  };
  await ticks.set(0);
  await ticks.work(3);
  return ticks;
}

describe("a schedule", () => {
  it("accounts for every time once through crashes and a replica's move", async () => {
    using ticks = await tickingCluster(1);
    const { cluster } = ticks;
    await cluster.start(4);
    await cluster.decommission(cluster.leaderId(0)!);
    await cluster.healed();
    for (let round = 0; round < 3; round++) {
      const { length } = await ticks.times();
      const leader = cluster.leaderId(0)!;
      cluster.crash(leader);
      await ticks.work(6);
      expect((await ticks.times()).length).toBeGreaterThan(length);
      await cluster.start(leader);
    }
    await cluster.crashAndRestart();
    await cluster.pass(5_000);
    const { runCount, missedCount, nextMs } = (await ticks.status())!;
    const times = await ticks.times();
    expect([times.length, new Set(times).size]).toEqual([runCount, runCount]);
    expect(runCount + missedCount).toBe((nextMs! - times[0]!) / 1_000);
  });

  it("runs the newest time of a rolling restart that its job has outlasted", async () => {
    using ticks = await tickingCluster();
    const { cluster } = ticks;
    await ticks.set(0, "0 * * * * *");
    await ticks.work(61);
    await cluster.pass(60_000);
    const before = (await ticks.status())!;
    for (const id of [1, 2, 3]) {
      cluster.crash(id);
      await cluster.pass(10_000);
      await cluster.start(id);
      await cluster.pass(35_000);
    }
    await ticks.work(1);
    const { runCount, missedCount, lastRun, nextMs } = (await ticks.status())!;
    expect(runCount).toBe(before.runCount + 1);
    expect(nextMs! - lastRun!.scheduledMs).toBe(60_000);
    const passedCount = (lastRun!.scheduledMs - before.lastRun!.scheduledMs) / 60_000;
    expect(passedCount).toBeGreaterThan(1);
    expect(missedCount - before.missedCount).toBe(passedCount - 1);
  });

  it("follows its key to another partition, and ends with its removal or its queue", async () => {
    using ticks = await tickingCluster();
    const { cluster } = ticks;
    await ticks.set(1);
    await ticks.work(3);
    expect((await ticks.times(1))[0]).toBeGreaterThan((await ticks.times(0)).at(-1)!);
    expect(await cluster.settled(cluster.services.schedules.remove(QUEUE, "tick", CALL))).toBe(
      true,
    );
    const times = await ticks.times(1);
    await ticks.work(3);
    expect(await ticks.times(1)).toEqual(times);

    await ticks.set(1);
    await cluster.settled(cluster.services.queues.delete(QUEUE, CALL));
    await cluster.settled(cluster.services.queues.create(QUEUE, CALL));
    const atDeletion = await ticks.times(1);
    await ticks.work(3);
    expect([await ticks.status(), await ticks.times(1)]).toEqual([undefined, atDeletion]);
  });

  it("reports a full topic in its status and metrics, and resumes through a key index", async () => {
    using ticks = await tickingCluster();
    const { cluster } = ticks;
    const metrics = () => cluster.machine(cluster.leaderId(0)!).metricsText?.();
    const failing = 'stratalog_queue_schedules_failing{queue="ticks",topic="orders"}';
    await cluster.settled(cluster.services.queues.create({ ...QUEUE, name: "idle" }, CALL));
    await ticks.configure({ "remove.done": "true", "hold.max.bytes": "1" });
    await ticks.work(5);
    const stuck = (await ticks.status())!;
    expect(stuck.failure).toMatchObject({ code: "QUEUE_FULL" });
    expect(await metrics()).toContain(`${failing} 1`);

    await ticks.configure({ "remove.done": "false", "index.keys": "true" });
    await ticks.work(5);
    const { runCount, missedCount } = (await ticks.status())!;
    expect(runCount).toBeGreaterThan(stuck.runCount + 1);
    expect(missedCount).toBeGreaterThan(0);
    expect(await metrics()).toContain(`${failing} 0`);
    expect(await metrics()).toContain(
      `schedule_times_total{queue="ticks",outcome="missed"} ${missedCount}`,
    );
  });

  it("goes on after a recovery, without catching up on times that the lost brokers ran", async () => {
    using ticks = await tickingCluster();
    const { cluster } = ticks;
    cluster.crash(3);
    await ticks.work(8);
    const lost = await ticks.times();
    for (const id of [1, 2]) cluster.crash(id);
    await recover(cluster, [3]);
    await cluster.start(3);
    await ticks.work(3);
    const status = await ticks.status();
    expect(status?.lastRun?.scheduledMs).toBeGreaterThan(lost.at(-1)!);
    expect(status?.missedCount).toBe(0);
  });
});
