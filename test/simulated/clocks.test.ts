import { present } from "@stratalog/base";
import { testSeed, testSeeds } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { ClockCluster } from "../kit/simulation/clocks/clock-cluster.ts";
import { runPreset } from "../kit/simulation/presets.ts";

const MINUTE_MS = 60_000;

it.each(testSeeds(6))(
  "windows, backoffs and locks outlast jumping clocks (seed %i)",
  async (seed) => {
    const { covered } = await runPreset("clocks", seed);
    expect(covered.get("duplicate id")).toBeGreaterThan(0);
  },
);

/** Writes two segments and waits for their checkpoint, since recovery would date them again. */
async function write(cluster: ClockCluster): Promise<void> {
  for (const value of ["old", "new"]) {
    await cluster.produce(0, [value]);
    await cluster.pass(6_000);
  }
}

async function restart(cluster: ClockCluster, whileDown?: () => unknown): Promise<void> {
  for (const id of cluster.ids) cluster.crash(id);
  await whileDown?.();
  await cluster.start(...cluster.ids);
}

describe("retention", () => {
  const RETENTION = { "retention.ms": String(MINUTE_MS) };

  it("keeps its length when the clock is set forward, also after a restart", async () => {
    using cluster = new ClockCluster(testSeed(), 1);
    await cluster.open(RETENTION);
    await write(cluster);
    cluster.setClocks(2);
    await cluster.pass(20_000);
    await restart(cluster);
    await cluster.pass(20_000);
    expect(await cluster.read(0)).toContain("old");
    await cluster.pass(30_000);
    expect(await cluster.read(0)).not.toContain("old");
    expect(cluster.lines.filter((line) => line.includes("system clock has jumped"))).toHaveLength(
      1,
    );
  });

  it("keeps its length under a leader that has booted with its clock ahead", async () => {
    using cluster = new ClockCluster(testSeed(), 3);
    await cluster.open(RETENTION);
    await write(cluster);
    const leader = present(cluster.leaderId(0), "a leader");
    await restart(cluster, () => cluster.setClocks(2, [leader]));
    await cluster.pass(40_000);
    expect(cluster.leaderId(0)).toBe(leader);
    expect(await cluster.read(0)).toContain("old");
    await cluster.pass(30_000);
    expect(await cluster.read(0)).not.toContain("old");
    expect(cluster.lines.filter((line) => line.includes("clock is behind"))).toHaveLength(2);
  });

  it("goes on while another broker's clock is decades behind", async () => {
    using cluster = new ClockCluster(testSeed(), 3);
    await cluster.open({ ...RETENTION, "message.id.window.ms": String(MINUTE_MS) });
    await write(cluster);
    const followers = cluster.ids.filter((id) => id !== cluster.leaderId(0));
    cluster.setClocks(-20 * 365 * 24, followers.slice(1));
    await cluster.pass(70_000);
    expect(await cluster.read(0)).not.toContain("old");
  });

  it("counts the time in which the brokers were down", async () => {
    using cluster = new ClockCluster(testSeed(), 3);
    await cluster.open(RETENTION);
    await write(cluster);
    await restart(cluster, () => cluster.pass(MINUTE_MS));
    await cluster.pass(10_000);
    expect(await cluster.read(0)).not.toContain("old");
  });
});

it("keeps a group's offsets for their whole time when the clock is set forward", async () => {
  using cluster = new ClockCluster(testSeed(), 1, [`offsets.retention.ms=${25 * MINUTE_MS}`]);
  await cluster.open({});
  const offsets = [{ topic: "orders", partition: 0, offset: 0, metadata: "" }];
  await cluster.atCoordinator((groups) =>
    groups.commitOffsets({ groupId: "billing", offsets }, CALL),
  );
  const stored = () =>
    cluster.atCoordinator((groups) => groups.fetchOffsets("billing", "all", CALL));
  cluster.setClocks(2);
  await cluster.pass(21 * MINUTE_MS);
  expect(await stored()).toHaveLength(1);
  await cluster.pass(10 * MINUTE_MS);
  expect(await stored()).toEqual([]);
});

describe("a backoff of five minutes", () => {
  async function backOff(cluster: ClockCluster): Promise<void> {
    await cluster.open({}, {});
    await cluster.produce(0, ["job"]);
    const taken = present(await cluster.calls.take(), "a job");
    await cluster.calls.settle(taken, { action: "retry", delayMs: 5 * MINUTE_MS });
  }

  it("counts the time in which the brokers were down", async () => {
    using cluster = new ClockCluster(testSeed(), 1);
    await backOff(cluster);
    await restart(cluster, () => cluster.pass(5 * MINUTE_MS));
    await cluster.pass(3_000);
    expect(await cluster.calls.take()).toBeDefined();
  });

  it("is not cut short when the leader's clock is set back just before it dies", async () => {
    using cluster = new ClockCluster(testSeed(), 3);
    await backOff(cluster);
    const leader = present(cluster.leaderId(0), "a leader");
    cluster.setClocks(-2, [leader]);
    await cluster.pass(2_500);
    cluster.crash(leader);
    await cluster.pass(10_000);
    expect(await cluster.calls.take()).toBeUndefined();
  });

  it("loses at most a minute when the broker boots with its clock behind", async () => {
    using cluster = new ClockCluster(testSeed(), 1);
    await backOff(cluster);
    await cluster.pass(3.5 * MINUTE_MS);
    await cluster.settled(cluster.machine(1).stop());
    await restart(cluster, () => cluster.setClocks(-2));
    await cluster.pass(MINUTE_MS);
    expect(await cluster.calls.take()).toBeUndefined();
    await cluster.pass(1.5 * MINUTE_MS);
    expect(await cluster.calls.take()).toBeDefined();
  });
});

it.each([
  ["is set forward", 0, 2],
  ["was behind when the job died", -2, 0],
])("a dead job stays for keepDeadMs when the clock %s", async (_, hoursBefore, hoursAfter) => {
  using cluster = new ClockCluster(testSeed(), 3);
  await cluster.open({}, { keepDeadMs: MINUTE_MS });
  const counts = async () =>
    (await cluster.settled(cluster.services.queues.describe({ name: "mail" }, CALL))).counts;
  cluster.setClocks(hoursBefore);
  await cluster.produce(0, ["bad"]);
  await cluster.calls.settle(present(await cluster.calls.take(), "a job"), { action: "fail" });
  cluster.setClocks(hoursAfter);
  await cluster.pass(20_000);
  await restart(cluster);
  await cluster.pass(25_000);
  expect(await counts()).toMatchObject({ dead: 1 });
  await cluster.pass(50_000);
  expect(await counts()).toMatchObject({ dead: 0, waiting: 0 });
});

it.each([
  ["jumps ahead", 3, 25, false],
  ["is ahead at its start", 3, 25, true],
  ["is behind", 3, -25, false],
  ["jumps ahead without peers", 1, 25, false],
])("a daily schedule runs on time if its leader's clock %s", async (_, brokers, hours, boots) => {
  using cluster = new ClockCluster(testSeed(), brokers);
  await cluster.open({}, {});
  const queue = { name: "mail" };
  const dueMs = Math.floor(cluster.machine(1).node.clock.wallMs() / 1_000) * 1_000 + MINUTE_MS;
  const due = new Date(dueMs);
  const cron = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  const daily = { name: "daily", cron, job: { key: null, value: null, headers: [] } };
  const { partition } = await cluster.settled(cluster.services.schedules.set(queue, daily, CALL));
  const status = async () =>
    (await cluster.settled(cluster.services.schedules.list(queue, CALL))).schedules[0]?.status;
  const leader = present(cluster.leaderId(partition), "a leader");
  if (boots) await restart(cluster, () => cluster.setClocks(hours, [leader]));
  else cluster.setClocks(hours, [leader]);
  await cluster.pass(40_000);
  expect(await status()).toMatchObject({ runCount: 0, nextMs: dueMs });
  await cluster.pass(25_000);
  expect(await status()).toMatchObject({ runCount: 1, lastRun: { scheduledMs: dueMs } });
  cluster.setClocks(0);
  await cluster.pass(2_000);
  expect(await status()).toMatchObject({ runCount: 1, nextMs: dueMs + 24 * 60 * MINUTE_MS });
});
