import { BASE_LEVEL, type FeatureLevels } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { ANONYMOUS } from "@stratalog/services";
import { afterEach, beforeEach, expect, test } from "vitest";
import { SimulatedCluster } from "../kit/simulation/simulated-cluster.ts";

// Whole brokers in simulated time: the release of today, and one that knows a level more.

const NEXT_LEVEL = BASE_LEVEL + 1;
const OLD: FeatureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
const NEW: FeatureLevels = { min: BASE_LEVEL, max: NEXT_LEVEL };
/** Several checks of the controller take, and a session of a broker that is away. */
const WHILE_MS = 15_000;
const DAY_MS = 86_400_000;

let cluster: SimulatedCluster;
let disks: { fileSystem: MemoryFileSystem; keyValue: MemoryKeyValueStore }[];

beforeEach(() => {
  cluster = new SimulatedCluster(7, 3);
  disks = cluster.machines.map(() => {
    return { fileSystem: new MemoryFileSystem(), keyValue: new MemoryKeyValueStore() };
  });
});

afterEach(() => {
  for (const machine of cluster.machines) machine.kill();
});

/** Starts a broker with a build, on what its last process left. */
function start(id: number, featureLevels: FeatureLevels): void {
  const [machine, disk] = [cluster.machines[id - 1]!, disks[id - 1]!];
  machine.kill();
  disk.fileSystem = disk.fileSystem.afterKill();
  disk.keyValue = disk.keyValue.image();
  machine.failure = undefined;
  machine.isReady = false;
  machine.featureLevels = featureLevels;
  const { fileSystem, keyValue } = disk;
  machine.boot({ fileSystem, openKeyValueStore: () => Promise.resolve(keyValue) });
}

async function allReady(): Promise<void> {
  const { machines } = cluster;
  const isThere = await cluster.until(() => machines.every(({ isReady }) => isReady));
  expect([isThere, ...machines.map(({ failure }) => failure)]).toEqual([
    true,
    ...machines.map(() => undefined),
  ]);
}

/** A day passes for the brokers' state, after the controller has seen that all are ready. */
async function passDay(): Promise<void> {
  await cluster.until(() => false, WHILE_MS);
  for (const machine of cluster.machines) machine.aheadMs += DAY_MS;
}

const levels = (): (number | undefined)[] =>
  cluster.machines.map(({ services }) => services?.metadata.image.featureLevel);

/** What each data directory says. */
const marks = (): unknown[] =>
  disks.map(({ fileSystem }) => {
    const meta = fileSystem.files().get("/data/meta.json");
    return JSON.parse(Buffer.from(meta ?? []).toString()).formatVersion;
  });

test("a new cluster begins at the highest level that all of its brokers support", async () => {
  const seen = new Set<unknown>();
  for (const id of [1, 2, 3]) start(id, NEW);
  await cluster.until(() => {
    for (const { services } of cluster.machines) {
      const image = services?.metadata.image;
      if (image?.clusterId !== undefined) seen.add(image.featureLevel);
    }
    return cluster.machines.every(({ isReady }) => isReady);
  });
  expect([seen, levels(), marks()]).toEqual([
    new Set([NEXT_LEVEL]),
    [NEXT_LEVEL, NEXT_LEVEL, NEXT_LEVEL],
    [NEXT_LEVEL, NEXT_LEVEL, NEXT_LEVEL],
  ]);
});

test("the level rises a day after the last upgrade, and then an old release is kept out", async () => {
  for (const id of [1, 2, 3]) start(id, OLD);
  await allReady();
  await cluster.createTopic();
  await cluster.produce(0, ["before"]);
  for (const id of [1, 2, 3]) {
    await cluster.until(() => false, WHILE_MS);
    expect(levels()).toEqual([BASE_LEVEL, BASE_LEVEL, BASE_LEVEL]);
    expect(marks()).toEqual([BASE_LEVEL, BASE_LEVEL, BASE_LEVEL]);
    start(id, NEW);
    await allReady();
  }
  await passDay();
  expect([levels(), marks()]).toEqual([
    [BASE_LEVEL, BASE_LEVEL, BASE_LEVEL],
    [BASE_LEVEL, BASE_LEVEL, BASE_LEVEL],
  ]);
  expect(await cluster.until(() => levels().every((level) => level === NEXT_LEVEL))).toBe(true);
  expect(marks()).toEqual([NEXT_LEVEL, NEXT_LEVEL, NEXT_LEVEL]);
  await cluster.produce(0, ["after"]);

  start(3, OLD);
  expect(await cluster.until(() => cluster.machines[2]?.failure !== undefined)).toBe(true);
  expect(cluster.machines[2]?.failure).toMatch(
    new RegExp(`level ${NEXT_LEVEL} wrote to this directory.*start that`),
  );
  start(3, NEW);
  await allReady();
  // With it the leader knows that everything before it is committed.
  await cluster.produce(0, ["again"]);
  expect(await cluster.read(0)).toEqual(["before", "after", "again"]);
});

test("a broker that is away counts as it was last heard, and keeps the level when it was not", async () => {
  for (const id of [1, 2, 3]) start(id, id === 1 ? NEW : OLD);
  await allReady();
  cluster.machines[2]?.kill();
  start(2, NEW);
  await cluster.until(() => false, WHILE_MS);
  // The controller does not know yet that broker 3 has a newer release too.
  expect(levels().slice(0, 2)).toEqual([BASE_LEVEL, BASE_LEVEL]);
  start(2, OLD);
  start(3, NEW);
  await allReady();
  cluster.machines[2]?.kill();
  start(2, NEW);
  const isRaised = (): boolean =>
    levels()
      .slice(0, 2)
      .every((level) => level === NEXT_LEVEL);
  await passDay();
  expect(await cluster.until(isRaised)).toBe(true);
  expect(marks()).toEqual([NEXT_LEVEL, NEXT_LEVEL, BASE_LEVEL]);
  start(3, NEW);
  await allReady();
  expect(await cluster.until(() => levels()[2] === NEXT_LEVEL)).toBe(true);
  expect(marks()).toEqual([NEXT_LEVEL, NEXT_LEVEL, NEXT_LEVEL]);
});

test.each([0, 1, 3, 10, 40])(
  "a finished upgrade takes effect though the controller dies %i ms later",
  async (delayMs) => {
    for (const featureLevels of [OLD, NEW]) {
      for (const id of [1, 2, 3]) start(id, featureLevels);
      await allReady();
    }
    // A broker can be ready a moment before the others have heard of its new build.
    await cluster.until(() => false, 1_000);
    const call = { principal: ANONYMOUS, timeoutMs: 30_000 };
    const describe = () => cluster.machines[1]?.services?.cluster.describe(call);
    await cluster.until(() => describe()?.controllerId !== undefined);
    const controller = cluster.machines[(describe()?.controllerId ?? 1) - 1]!;
    const other = cluster.machines.find((machine) => machine !== controller)!;
    let outcome: unknown;
    other.services?.cluster.changeUpgrade("finish", call).then(
      ({ featureLevel }) => (outcome = featureLevel),
      (error: unknown) => (outcome = error),
    );
    await cluster.until(() => false, delayMs);
    controller.kill();
    await cluster.until(() => outcome !== undefined, 40_000);
    expect(outcome).toBe(NEXT_LEVEL);
    start(controller.id, NEW);
    await allReady();
    expect(await cluster.until(() => levels().every((level) => level === NEXT_LEVEL))).toBe(true);
    expect(marks()).toEqual([NEXT_LEVEL, NEXT_LEVEL, NEXT_LEVEL]);
  },
);
