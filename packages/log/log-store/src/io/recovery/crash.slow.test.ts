// Crash test. A seeded workload runs on a file system in memory. Before every call (and every write
// of the key-value store) the machine crashes in several ways. The recovered log is compared with a
// simple model. `npm run lab -- crash-matrix` runs longer.
import { SeededRandom } from "@stratalog/base";
import { expect, test } from "vitest";
import { CRASH_EVENTS, crashEverywhere } from "../../testing/crash-run.ts";
import { dataFrame } from "../../testing/frames.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

const density = { killEvery: 90, failedSyncEvery: 40, nestedEvery: 4 };

test.each([27])(
  "a crash at any call leaves a prefix that holds everything acknowledged (seed %i)",
  async (seed) => {
    const { failures, points, states, tally, counts } = await crashEverywhere({
      seed,
      steps: 80,
      density,
    });
    expect(failures, `seed ${seed}`).toEqual([]);
    expect(points).toBeGreaterThan(500);
    expect(states).toBeGreaterThan(points * 2);
    for (const what of CRASH_EVENTS) expect(counts[what] ?? 0, what).toBeGreaterThan(0);
    for (const [kind, count] of Object.entries(tally)) expect(count, kind).toBeGreaterThan(0);
  },
);

test.each(["dataSync", "syncDirectory"] as const)(
  "a disk whose %s does nothing is noticed",
  async (call) => {
    const { failures } = await crashEverywhere({
      seed: 11,
      steps: 40,
      density,
      sabotage: ({ ignored }) => ignored.add(call),
    });
    expect(failures.length).toBeGreaterThan(0);
  },
);

test.each([false, true])(
  "a group that was dropped before a kill stays dropped over a power cut (sync failed: %s)",
  async (hasFailed) => {
    const fixture = await StoreFixture.open();
    const group = await fixture.group(1);
    await fixture.appendData(group, 3);
    await fixture.store.checkpoint();
    let killed: ReturnType<StoreFixture["disk"]> | undefined;
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "syncDirectory" && path.endsWith("/groups")) killed ??= fixture.disk();
    };
    await fixture.store.dropGroup(group);
    if (killed === undefined) throw new Error("no sync was seen");
    if (hasFailed) killed.fileSystem.failSync("/data/groups");
    const restarted = await StoreFixture.open({}, killed);
    expect(restarted.store.groups()).toEqual([]);
    const fileSystem = killed.fileSystem.afterPowerCut({ random: new SeededRandom(1), keep: 0 });
    const later = await StoreFixture.open({}, { fileSystem, keyValue: killed.keyValue.image() });
    expect(later.store.groups()).toEqual([]);
  },
);

test("recovery makes an unsynced batch durable before it cuts segments because of it", async () => {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  await fixture.appendData(group, 2);
  for (const index of [3, 4]) {
    const place = { term: 1, index, baseOffset: index * 2 - 2 };
    const frames = [dataFrame(place, new Uint8Array(100).fill(index), [1, 2])];
    await fixture.write([{ group, frames }]);
  }
  await fixture.store.checkpoint();
  let killed: ReturnType<StoreFixture["disk"]> | undefined;
  fixture.fileSystem.observer = ({ operation, path }) => {
    if (operation === "dataSync" && path.endsWith(".wal")) killed ??= fixture.disk();
  };
  const place = { term: 2, index: 3, baseOffset: 4 };
  const frames = [dataFrame(place, new Uint8Array(100).fill(9), [1, 2])];
  const hardState = { term: 2, vote: 0, commit: 2 };
  await fixture.write([{ group, truncateFrom: 3, frames, hardState }]);
  if (killed === undefined) throw new Error("no sync was seen");
  const { fileSystem, keyValue } = killed;
  const cuts: ReturnType<StoreFixture["disk"]>[] = [];
  fileSystem.observer = () => {
    const survival = { random: new SeededRandom(1), keep: 0 };
    cuts.push({ fileSystem: fileSystem.afterPowerCut(survival), keyValue: keyValue.image() });
  };
  await StoreFixture.open({}, killed);
  expect(cuts.length).toBeGreaterThan(10);
  for (const cut of cuts) {
    const { store } = await StoreFixture.open({}, cut);
    expect(store.groups()).toMatchObject([{ group, state: "ready" }]);
    // The batch is completely there or not at all.
    expect([4, 3]).toContain(store.view(group).lastIndex);
  }
});
