import { testSeed } from "@stratalog/base/testing";
import { BASE_LEVEL, BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

// The brokers of earlier releases are this build with their levels. Real old files are in
// test/upgrade.

const ALL = [1, 2, 3];
const VALUES = ["a", "b", "c"];
const HOUR_MS = 3_600_000;
/** The levels of 0.11.0. */
const PREVIOUS = { min: 10, max: 11 };

/** Three brokers at a level below the base, with records in `orders/0`. */
async function oldCluster(level: number): Promise<ChangingCluster> {
  const cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 0 });
  for (const id of ALL) {
    Object.assign(cluster.machine(id), {
      hasTinyFiles: false,
      featureLevels: { min: 1, max: level },
    });
  }
  await cluster.start(...ALL);
  await cluster.createTopic();
  await cluster.produce(0, VALUES);
  await cluster.pass(500);
  return cluster;
}

/** Cuts the power of brokers, and begins their next start with another build. */
function relaunch(cluster: ChangingCluster, ids: readonly number[], levels = BUILD_FEATURE_LEVELS) {
  for (const id of ids) cluster.crash(id);
  for (const id of ids) {
    cluster.machine(id).featureLevels = levels;
    cluster.launch(id);
  }
}

function allReady(cluster: ChangingCluster): Promise<void> {
  return cluster.reach(() =>
    ALL.flatMap((id) => (cluster.machine(id).isReady ? [] : `${id} waits`)),
  );
}

async function readiness(cluster: ChangingCluster, id: number): Promise<string> {
  await cluster.pass(5_000);
  return JSON.stringify(await cluster.machine(id).pages["/readyz"](new URLSearchParams()));
}

function skip(cluster: ChangingCluster, hours: number): Promise<boolean> {
  for (const machine of cluster.machines) machine.aheadMs += hours * HOUR_MS;
  return cluster.pass(5_000);
}

/** This build would delete the records at any level, so the retention begins with the migration. */
async function migrated(level: number): Promise<ChangingCluster> {
  const cluster = await oldCluster(level);
  await cluster.createTopic({}, "empty");
  await skip(cluster, 2);
  for (const machine of cluster.machines) {
    await cluster.settled(machine.stop());
    machine.settings = [...machine.settings, "retention.ms=60000"];
  }
  relaunch(cluster, ALL);
  await allReady(cluster);
  await cluster.pass(5_000);
  return cluster;
}

it.each([
  [0, 2],
  [3, 10],
  [10, 2],
  [30, 10],
])("a power cut %i ms into the migration from level %i loses nothing", async (ms, level) => {
  using cluster = await oldCluster(level);
  // The first cut comes while the brokers mark their directories and open their logs.
  relaunch(cluster, ALL);
  await cluster.pass(ms);
  let isProposed = false;
  cluster.network.tap = (_from, _to, _kind, payload) => {
    isProposed ||= Buffer.from(payload).includes(`"level":${BASE_LEVEL}`);
  };
  relaunch(cluster, ALL);
  expect(await cluster.until(() => isProposed)).toBe(true);
  await cluster.pass(ms);
  relaunch(cluster, ALL);
  await allReady(cluster);
  expect(cluster.image.featureLevel).toBe(BASE_LEVEL);
  await cluster.produce(0, ["d"]);
  expect(await cluster.read(0)).toEqual([...VALUES, "d"]);
});

it("a new broker among old ones names them, stops when asked, and can go back", async () => {
  using cluster = await oldCluster(10);
  relaunch(cluster, [3]);
  expect(await readiness(cluster, 3)).toMatch(/stop all brokers.* run 0.11.0 on all/);
  await cluster.settled(cluster.machine(3).stop());
  relaunch(cluster, [3], { min: 1, max: 10 });
  await allReady(cluster);
  expect(cluster.image.featureLevel).toBe(10);
});

it.each([{ min: 1, max: 10 }, PREVIOUS])(
  "a new majority migrates, and a broker of %j joins once it is upgraded",
  async (levels) => {
    using cluster = await oldCluster(10);
    relaunch(cluster, [3], levels);
    await allReady(cluster);
    relaunch(cluster, [1, 2]);
    await cluster.reach(() => (cluster.machine(1).isReady ? [] : ["1 waits"]));
    expect(cluster.machine(1).services.metadata.image.featureLevel).toBe(BASE_LEVEL);
    expect(cluster.machine(3).services.metadata.image.featureLevel).toBe(10);
    relaunch(cluster, [3]);
    await allReady(cluster);
    expect(cluster.machine(3).services.metadata.image.featureLevel).toBe(BASE_LEVEL);
    expect(await cluster.read(0)).toEqual(VALUES);
  },
);

it("beside 0.11.0 at level 10, a new broker migrates nothing, and joins after `upgrade finish`", async () => {
  using cluster = await oldCluster(10);
  relaunch(cluster, ALL, PREVIOUS);
  await allReady(cluster);
  await cluster.pass(1_000);
  relaunch(cluster, [3]);
  expect(await readiness(cluster, 3)).toMatch(/level 10.*`strata cluster upgrade finish`/);
  expect(cluster.image.featureLevel).toBe(10);
  await cluster.settled(cluster.services.cluster.changeUpgrade("finish", CALL));
  await allReady(cluster);
});

it("retention goes on after a migration from level 10, which leaves a day to go back to 0.11.0", async () => {
  using cluster = await migrated(10);
  expect(cluster.lines.join()).toContain("the cluster has migrated");
  for (let hour = 0; hour < 3; hour++) await skip(cluster, 1);
  expect(await cluster.read(0)).toEqual([]);
  relaunch(cluster, ALL, PREVIOUS);
  await allReady(cluster);
  expect(cluster.image.featureLevel).toBe(BASE_LEVEL);
});

describe("records that an earlier release kept beyond their retention", () => {
  const warningsOf = (cluster: ChangingCluster): string =>
    cluster.services.cluster.replication(CALL).warnings.join("\n");

  it("stay for a day, through restarts, while health names their topics", async () => {
    using cluster = await migrated(9);
    expect(cluster.lines.join()).toContain("the cluster has migrated");
    await skip(cluster, 12);
    await cluster.crashAndRestart();
    await skip(cluster, 11.9);
    expect(await cluster.read(0)).toEqual(VALUES);
    expect(warningsOf(cluster)).toMatch(/in these topics: orders\. .*retention.ms=-1/);
    await skip(cluster, 0.2);
    expect(await cluster.read(0)).toEqual([]);
    expect(warningsOf(cluster)).toBe("");
  });

  it("hold later records back only until a user deletes them", async () => {
    using cluster = await migrated(9);
    await cluster.produce(0, ["later"]);
    await cluster.retried(0, (leader) => leader.deleteRecords({ before: 3, timeoutMs: 5_000 }));
    for (let hour = 0; hour < 3; hour++) await skip(cluster, 1);
    expect(await cluster.read(0)).toEqual([]);
    expect(warningsOf(cluster)).toBe("");
  });
});
