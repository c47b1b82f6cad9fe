// What a partition remembers of the timestamps of its deleted records.
import { encodeUtf8, mayLackTimes, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { restoreCluster } from "@stratalog/broker";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, it, onTestFailed } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";
import { ARCHIVE_SETTING, ARCHIVED } from "../kit/simulation/runner/world.ts";
import { directoryOf } from "./stopped-directories.ts";

const FUTURE_MS = Date.UTC(2300, 0, 1);
/** The fourth is the newest of the first ten. */
const TIMES_MS = Array.from({ length: 30 }, (_, at) => (at === 3 ? 5_500 : 100 * (at + 1)));

async function filled(founders: number, config = {}, { timesMs = TIMES_MS } = {}) {
  const cluster = new AgingCluster({
    seed: testSeed(),
    founders,
    joiners: 1,
    settings: [ARCHIVE_SETTING, "remote.storage.default=false"],
  });
  onTestFailed(() => console.log(cluster.lines.slice(-30).join("\n")));
  const store = new MemoryObjectStore();
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.createTopic(config);
  for (const timestampMs of timesMs) {
    const builder = new BatchBuilder();
    builder.append({ key: null, value: encodeUtf8("v".repeat(400)), timestampMs });
    const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
    await cluster.retried(0, (leader) => leader.produce(request));
  }
  await cluster.pass(5_000);
  return Object.assign(cluster, {
    store,
    earliest: () => cluster.retried(0, (leader) => leader.listOffset("earliest")),
    deleteBefore: (before: number | "end") =>
      cluster.retried(0, (leader) => leader.deleteRecords({ before, timeoutMs: 5_000 })),
  });
}

const KNOWN = { offset: 10, deletedTimes: [-1, 5_501], knowsDeletedTimes: true };

it("outlasts a crash of all brokers, and reaches a new replica that comes to lead", async () => {
  using cluster = await filled(1);
  await cluster.deleteBefore(10);
  await cluster.pass(5_000);
  cluster.crash(1);
  await cluster.start(1);
  expect(await cluster.earliest()).toMatchObject(KNOWN);
  await cluster.start(2);
  await cluster.pass(2_000);
  await cluster.settled(
    cluster.services.repairs.decommission({ brokers: [1], isLeaving: true, isDryRun: false }, CALL),
  );
  await cluster.reach(() => (cluster.leaderId(0) === 2 ? [] : ["broker 2 does not lead"]));
  expect(await cluster.earliest()).toMatchObject(KNOWN);
});

it("is the same at the next leader, and after a restore of records that had left the disks", async () => {
  using cluster = await filled(3, { ...ARCHIVED, "local.retention.ms": "0" });
  expect(cluster.replica(1).log.logStartOffset).toBeGreaterThan(10);
  await cluster.deleteBefore(10);
  cluster.crash(present(cluster.leaderId(0), "a leader"));
  expect(await cluster.earliest()).toMatchObject(KNOWN);
  await cluster.pass(5_000);
  for (const id of [1, 2, 3]) cluster.wipe(id);
  const directory = directoryOf(cluster, 1);
  await cluster.settled(restoreCluster({ store: cluster.store, directory, isDryRun: false }));
  cluster.machine(1).settings = [...cluster.machine(1).settings, "seeds="];
  await cluster.start(1);
  expect(await cluster.earliest()).toMatchObject(KNOWN);
});

it.each([
  ["a log", {}],
  ["an archive", { ...ARCHIVED, "local.retention.ms": "0" }],
])("has a time in the future apart, after the retention of %s", async (_name, config) => {
  const timesMs = TIMES_MS.with(5, FUTURE_MS);
  using cluster = await filled(1, { ...config, "retention.ms": "8000" }, { timesMs });
  await cluster.reach(() =>
    cluster.leaderNow(0)?.logStartOffset === 30 ? [] : ["records remain"],
  );
  const deleted = await cluster.earliest();
  expect(deleted.deletedTimes).toEqual([-1, 5_501, FUTURE_MS, FUTURE_MS + 1]);
  const lacks = (fromMs: number, toMs: number) =>
    mayLackTimes(deleted, { fromMs, toMs }, { firstMs: undefined, nowMs: 10_000 });
  expect([lacks(5_500, 6_000), lacks(5_501, Infinity), lacks(5_501, FUTURE_MS + 1)]).toEqual([
    true,
    false,
    true,
  ]);
});

it("is unknown for records that an earlier release has deleted, until the partition is empty", async () => {
  using cluster = await filled(1);
  // This proposal has no times.
  cluster.replica(1).hosted.service.proposeLogStart(10);
  await cluster.pass(1_000);
  expect(await cluster.earliest()).toMatchObject({ deletedTimes: [], knowsDeletedTimes: false });
  cluster.replica(1).hosted.service.proposeLogStart(TIMES_MS.length);
  await cluster.pass(1_000);
  const emptied = await cluster.earliest();
  expect(emptied).toMatchObject({
    deletedTimes: [-1, expect.any(Number)],
    knowsDeletedTimes: true,
  });
  expect(emptied.deletedTimes[1]).toBeGreaterThan(5_500);
});
