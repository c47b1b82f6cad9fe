// Partitions that get one small record a week, with the default size and age of segments.
import { encodeUtf8, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { restoreCluster } from "@stratalog/broker";
import { allGroups } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder, ERASE_HEADER } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { expect, it } from "vitest";
import { hasText } from "../kit/observers/zstd-frames.ts";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { ClockCluster, QUEUE } from "../kit/simulation/clocks/clock-cluster.ts";
import { directoryOf } from "./stopped-directories.ts";

const DAY_MS = 86_400_000;
const ARCHIVED = { "remote.storage.enable": "true" };
const COMPACTED = { "cleanup.policy": "compact" };
const ERASING = { "index.keys": "true", "erasure.ms": `${DAY_MS}` };
const TEN_YEARS = { "retention.ms": `${3_650 * DAY_MS}` };
type Config = Readonly<Record<string, string>>;

class QuietCluster extends ClockCluster {
  readonly store = new MemoryObjectStore();

  static async with(founders: number, topics: Readonly<Record<string, Config>>) {
    const cluster = new QuietCluster(testSeed(), founders, ["remote.storage.url=file:///archive"]);
    for (const machine of cluster.machines) {
      machine.hasTinyFiles = false;
      machine.storageLimits = { walFileBytes: 65_536, checkpointIntervalMs: 1_000 };
      machine.store = cluster.store;
    }
    await cluster.start(...cluster.ids);
    await cluster.pass(2_000);
    for (const [name, config] of Object.entries(topics)) {
      const creation = { name, partitionCount: 1, config, isDryRun: false };
      await cluster.settled(cluster.services.topics.create(creation, CALL));
    }
    await cluster.pass(2_000);
    return cluster;
  }

  /** Skips days, and lets the brokers do what has become due. */
  async skip(days: number, workMs = 3_000): Promise<void> {
    for (const machine of this.machines) machine.aheadMs += days * DAY_MS;
    await this.pass(workMs);
  }

  /** A value of null erases the key. */
  async write(topic: string, key: string, value: string | null): Promise<void> {
    const builder = new BatchBuilder();
    const headers = value === null ? [{ key: ERASE_HEADER, value: encodeUtf8("") }] : [];
    const timestampMs = Math.floor(this.wallMs());
    const bytes = value === null ? null : encodeUtf8(value);
    builder.append({ key: encodeUtf8(key), value: bytes, headers, timestampMs });
    const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
    await this.until(() => this.#leaderOf(topic) !== undefined);
    await this.settled(present(this.#leaderOf(topic), "a leader").produce(request));
  }

  /** Writes to `orders` twice, and skips half a year after each record. */
  async writeYear(): Promise<void> {
    for (const value of ["personal 1", "personal 2"]) {
      await this.write("orders", "ann", value);
      await this.pass(2_000);
      await this.skip(182);
    }
  }

  async restart(id: number, how: "stop" | "kill"): Promise<void> {
    if (how === "stop") await this.settled(this.machine(id).stop());
    const disk = this.copyDisk(id);
    this.crash(id);
    this.putDisk(id, disk);
    await this.start(id);
    await this.pass(3_000);
  }

  wallMs(): number {
    const { node, aheadMs } = this.machine(1);
    return node.clock.wallMs() + aheadMs;
  }

  alter(set: Config): Promise<unknown> {
    const change = { name: "orders", set, reset: [], isDryRun: false };
    return this.settled(this.services.topics.alterConfig(change, CALL));
  }

  deleteBefore(before: number | "end"): Promise<number> {
    return this.retried(0, (leader) => leader.deleteRecords({ before, timeoutMs: 5_000 }));
  }

  /** The number of files of each log and its key index, on the broker that has the most. */
  fileCounts(): Record<string, number> {
    const disks = this.ids.map((id) => [...this.diskOf(id).fileSystem.files()]);
    const countOf = (group: number) => {
      const folders = new RegExp(`/groups/${group}-|/indexes/${group}/`);
      return disks.map((files) => files.filter(([path]) => folders.test(path)).length);
    };
    return Object.fromEntries(
      allGroups(this.image).map(({ name, group }) => [name, Math.max(...countOf(group))]),
    );
  }

  segmentsWith(text: string): readonly string[] {
    return this.ids
      .flatMap((id) => [...this.diskOf(id).fileSystem.files()])
      .flatMap(([path, bytes]) => (path.endsWith(".seg") && hasText(bytes, text) ? path : []));
  }

  #leaderOf(topic: string) {
    return this.serving
      .flatMap(({ services }) => {
        try {
          return services?.finder.find({ topic, partition: 0 }, "produce", ANONYMOUS) ?? [];
        } catch {
          // The replica is not open yet.
          return [];
        }
      })
      .find(({ isLeader }) => isLeader);
  }
}

it("no log has more than ten files after a year with restarts", async () => {
  const topics = {
    plain: {},
    indexed: { "index.keys": "true" },
    deduplicated: { "index.keys": "true", "message.id.window.ms": `${DAY_MS}` },
    compacted: COMPACTED,
    "compacted-one-key": COMPACTED,
    "compacted-for-years-one-key": { "cleanup.policy": "compact,delete", ...TEN_YEARS },
    tiered: ARCHIVED,
    "tiered-for-a-day": { ...ARCHIVED, "local.retention.ms": `${DAY_MS}` },
    "backed-up": { ...ARCHIVED, "index.keys": "true" },
    erasing: ERASING,
    "for-years": TEN_YEARS,
    "by-size": { "retention.bytes": "1073741824" },
    orders: {},
  };
  using cluster = await QuietCluster.with(3, topics);
  await cluster.settled(cluster.services.queues.create({ ...QUEUE, topic: "orders" }, CALL));
  for (let week = 1; week <= 52; week++) {
    for (const topic of Object.keys(topics)) {
      await cluster.write(topic, topic.endsWith("one-key") ? "key" : `key ${week}`, `week ${week}`);
    }
    if (week % 4 === 0) await cluster.write("erasing", `key ${week - 1}`, null);
    const jobs = present(await cluster.calls.take(), "the job");
    await cluster.calls.settle(jobs, { action: "done" });
    const offsets = [{ topic: "plain", partition: 0, offset: week, metadata: "" }];
    await cluster.atCoordinator((all) => all.commitOffsets({ groupId: "billing", offsets }, CALL));
    await cluster.pass(300);
    await cluster.skip(7, 2_000);
    if (week % 8 === 0) await cluster.restart(1 + (week % 3), week % 16 === 0 ? "kill" : "stop");
  }
  await cluster.pass(20_000);
  const counts = Object.entries(cluster.fileCounts());
  expect(counts.length).toBeGreaterThan(Object.keys(topics).length + 1);
  expect(counts.filter(([, count]) => count === 0 || count > 10)).toEqual([]);
  expect(cluster.segmentsWith("week 52").length).toBe(3 * Object.keys(topics).length);
});

it("a key index keeps three runs at most, although each stop writes one", async () => {
  using cluster = await QuietCluster.with(1, { orders: { "index.keys": "true" } });
  for (let week = 0; week < 7; week++) {
    await cluster.write("orders", `key ${week}`, "value");
    await cluster.restart(1, "stop");
  }
  const paths = [...cluster.diskOf(1).fileSystem.files()].map(([path]) => path);
  expect([1, 2, 3]).toContain(paths.filter((path) => path.endsWith(".run")).length);
});

it("a restore makes one segment of many weeks", async () => {
  using cluster = await QuietCluster.with(1, { orders: { ...ARCHIVED, "index.keys": "true" } });
  for (let week = 0; week < 8; week++) {
    await cluster.write("orders", "ann", "personal");
    await cluster.pass(2_000);
    await cluster.skip(8);
  }
  cluster.wipe(1);
  const directory = directoryOf(cluster, 1);
  directory.environment.clock.wallMs = () => cluster.wallMs();
  await restoreCluster({ store: cluster.store, directory, isDryRun: false });
  await cluster.start(1);
  expect(await cluster.read(0)).toHaveLength(8);
  expect(cluster.segmentsWith("personal")).toHaveLength(1);
});

it("deleted records of a year leave the disks at once, although a producer writes on", async () => {
  using cluster = await QuietCluster.with(3, { orders: {} });
  await cluster.writeYear();
  expect(cluster.segmentsWith("personal")).toHaveLength(3);
  await cluster.deleteBefore("end");
  await cluster.pass(200);
  await cluster.write("orders", "bob", "next");
  await cluster.pass(30_000);
  expect([cluster.segmentsWith("personal"), await cluster.read(0)]).toEqual([[], ["next"]]);
});

it("deleted records of a young segment leave the disks at segment.ms", async () => {
  using cluster = await QuietCluster.with(3, { orders: {} });
  await cluster.write("orders", "ann", "personal");
  await cluster.deleteBefore("end");
  await cluster.pass(5_000);
  await cluster.skip(7, 30_000);
  expect(cluster.segmentsWith("personal")).toEqual([]);
});

it.each([
  ["no other feature", {}],
  ["a key index and a backup", { ...ERASING, ...ARCHIVED }],
  ["compression", { "segment.compression.delay.ms": "0" }],
])(
  "with %s, deleted records leave the disks although their segment has others",
  async (_, config) => {
    using cluster = await QuietCluster.with(3, { orders: config });
    const values = ["first", "second", "third"].map((word) => `${word} secret`.padEnd(5_000));
    for (const value of values) {
      await cluster.write("orders", "ann", value);
      await cluster.pass(2_000);
      await cluster.skip(120);
    }
    for (const before of [1, 2]) {
      await cluster.deleteBefore(before);
      await cluster.pass(40_000);
      const counts = values.map((value) => cluster.segmentsWith(value.trim()).length);
      expect(counts).toEqual(values.map((_value, at) => (at < before ? 0 : 3)));
      await cluster.crashAndRestart();
      expect(await cluster.read(0)).toEqual(values.slice(before));
    }
    expect(cluster.machines.flatMap(({ damage, errors }) => [...damage, ...errors])).toEqual([]);
  },
);

it("a retention that is set after a year counts from then", async () => {
  using cluster = await QuietCluster.with(3, { orders: {} });
  await cluster.writeYear();
  await cluster.alter({ "retention.ms": "20000" });
  await cluster.pass(15_000);
  expect(await cluster.read(0)).toHaveLength(2);
  await cluster.pass(25_000);
  expect(cluster.segmentsWith("personal")).toEqual([]);
});

it("a retention of 320 days is exceeded by a sixteenth", async () => {
  using cluster = await QuietCluster.with(1, { orders: { "retention.ms": `${320 * DAY_MS}` } });
  await cluster.write("orders", "ann", "personal");
  await cluster.pass(2_000);
  for (const days of [20, 319]) await cluster.skip(days, 5_000);
  expect(await cluster.read(0)).toHaveLength(1);
  // The second check of retention comes five minutes after the first.
  for (const days of [1.01, 0.01]) await cluster.skip(days, 5_000);
  expect(cluster.segmentsWith("personal")).toEqual([]);
});

it("local retention frees the disks, and the archive serves the records", async () => {
  using cluster = await QuietCluster.with(1, { orders: ARCHIVED });
  await cluster.writeYear();
  await cluster.alter({ "local.retention.ms": `${DAY_MS}` });
  await cluster.pass(3_000);
  await cluster.write("orders", "bob", "next");
  await cluster.pass(2_000);
  await cluster.skip(1.01, 10_000);
  expect(cluster.segmentsWith("personal")).toEqual([]);
  expect(await cluster.read(0)).toEqual(["personal 1", "personal 2", "next"]);
});

it.each([
  ["segment.ms", COMPACTED, 7],
  ["max.compaction.lag.ms", { ...COMPACTED, "max.compaction.lag.ms": `${DAY_MS}` }, 1],
])("a small table is compacted at %s", async (_, config, days) => {
  using cluster = await QuietCluster.with(3, { orders: config });
  for (const value of ["personal", "next"]) await cluster.write("orders", "ann", value);
  await cluster.pass(20_000);
  expect(await cluster.read(0)).toHaveLength(2);
  await cluster.skip(days, 40_000);
  expect([cluster.segmentsWith("personal"), await cluster.read(0)]).toEqual([[], ["next"]]);
});

it("a table that changes often is compacted once it has 1 MiB, whatever its age", async () => {
  using cluster = await QuietCluster.with(3, { orders: COMPACTED });
  for (let at = 0; at < 12; at++) await cluster.write("orders", "ann", "personal".repeat(12_000));
  await cluster.write("orders", "ann", "next");
  await cluster.pass(3_000);
  // Compaction waits for the backup, which has the records after five minutes.
  await cluster.skip(0.005, 40_000);
  // The segment may have closed before the last two records.
  expect((await cluster.read(0)).length).toBeLessThanOrEqual(3);
});

it("an erasure reaches a segment that has been open for a year", async () => {
  using cluster = await QuietCluster.with(3, { orders: ERASING });
  await cluster.writeYear();
  await cluster.write("orders", "ann", null);
  await cluster.pass(5_000);
  await cluster.skip(0.6, 40_000);
  expect(cluster.segmentsWith("personal")).toEqual([]);
});

it("a message id of last month does not count as new after a crash", async () => {
  using cluster = await QuietCluster.with(1, { orders: { "message.id.window.ms": `${DAY_MS}` } });
  await cluster.calls.send("report");
  await cluster.pass(3_000);
  for (const days of [7, 23]) await cluster.skip(days, 20_000);
  await cluster.restart(1, "kill");
  expect(await cluster.calls.send("report")).toBe(true);
});
