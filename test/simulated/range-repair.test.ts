// Whole brokers in simulated time, whose old segments go bad. `lab/raft-sim` runs more seeds.
import { present } from "@stratalog/base";
import { FileSystemError } from "@stratalog/log-store";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { runPreset } from "../kit/simulation/presets.ts";
import { agedCluster, AGED_VALUES as VALUES, fetchAt, warningsOf } from "./aged-cluster.ts";
import { furtherSeeds } from "./further-seeds.ts";

const BROKERS = [1, 2, 3];
const UNREPAIRED = "damaged entries cannot be repaired yet";
const NAMES_OFFSET = { code: "STORAGE_DAMAGED", message: expect.stringContaining("offset 7 is") };

it.each(furtherSeeds(3))("all replicas end intact among other faults (seed %i)", async (seed) => {
  const { covered } = await runPreset("mending", seed);
  expect(covered.get("damaged frame")).toBeGreaterThan(0);
});

describe("a range with a good copy", () => {
  it("is repaired after a power cut, although only a scrub has saved the partition's state", async () => {
    using cluster = await agedCluster({ values: [] });
    await cluster.produce(0, VALUES);
    await cluster.pass(500);
    for (const { services } of cluster.serving) services.scrub.start(CALL);
    await cluster.pass(3_000);
    cluster.flip(1, 2);
    cluster.flip(2, 4);
    await cluster.crashAndRestart();
    expect(await cluster.read(0)).toEqual(VALUES);
    expect(cluster.losses).toEqual([]);
  });

  it("is replayed without an error when each replica has another bad bit", async () => {
    using cluster = await agedCluster();
    for (const id of BROKERS) cluster.flip(id, 5 + id);
    const leaderId = present(cluster.leaderId(0), "a leader");
    for (const offset of VALUES.keys()) {
      expect(await fetchAt(cluster, offset)).toMatchObject({ nextOffset: offset + 1 });
    }
    expect(cluster.isIntact(leaderId)).toBe(true);
    await cluster.scrubAll();
    await cluster.repaired(...BROKERS);
    expect(await cluster.read(0)).toEqual(VALUES);
    expect(cluster.losses).toEqual([]);
  });

  it.each(["a reader", "the cleaner"])(
    "is not lost when %s meets a misplaced frame",
    async (who) => {
      using cluster = await agedCluster({ values: [] });
      await cluster.update(VALUES.map((value, at) => [`key ${10 + at}`, value]));
      await cluster.age();
      const id = present(cluster.leaderId(0), "a leader");
      const frames = cluster.frames(id).filter(({ frame }) => frame.kind === "data");
      const [source, target] = [present(frames[9], "a frame"), present(frames[7], "a frame")];
      const { fileSystem } = cluster.diskOf(id);
      const file = present(fileSystem.files().get(source.path), "a file");
      fileSystem.damage(
        target.path,
        target.position,
        file.slice(source.position, source.endPosition),
      );
      if (who === "the cleaner") {
        await cluster.alter({ "cleanup.policy": "compact", "max.compaction.lag.ms": "100" });
        await cluster.repaired(id);
      }
      expect(await cluster.read(0)).toEqual(VALUES);
    },
  );

  it("is repaired when many reads of a copy meet an unreadable sector at once", async () => {
    using cluster = await agedCluster();
    const { path, segment } = present(cluster.frames(1)[0], "a frame");
    cluster.loseSector(1, path, 1_024);
    const range = { baseIndex: segment.baseIndex, position: 64, endPosition: segment.sizeBytes };
    const { copySource } = cluster.replica(1).log;
    const reads = Array.from({ length: 8 }, () => copySource.read(range));
    await cluster.settled(Promise.allSettled(reads));
    await cluster.repaired(1);
  });

  it("reaches a lagging follower through a damaged leader", async () => {
    using cluster = await agedCluster({ values: [] });
    const leaderId = present(cluster.leaderId(0), "a leader");
    const lagging = (leaderId % 3) + 1;
    cluster.crash(lagging);
    await cluster.produce(0, VALUES);
    await cluster.age();
    cluster.flip(leaderId, 7);
    await cluster.start(lagging);
    await cluster.until(() => cluster.replicas.get(lagging)?.log.nextOffset === VALUES.length);
    expect(cluster.replica(lagging).log.nextOffset).toBe(VALUES.length);
    expect(cluster.countLines(`broker ${leaderId}: damaged entries were replaced`)).toBe(1);
    expect(cluster.leaderId(0)).toBe(leaderId);
  });

  it("is served by another leader while the damaged one has no room for a repair", async () => {
    using cluster = await agedCluster();
    const damaged = present(cluster.leaderId(0), "a leader");
    const { fileSystem } = cluster.diskOf(damaged);
    fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !/\d-\d+\.seg$/.test(path)) return;
      throw new FileSystemError("ENOSPC", operation, path);
    };
    cluster.flip(damaged, 7);
    expect(await cluster.read(0)).toEqual(VALUES);
    expect(cluster.leaderId(0)).not.toBe(damaged);
    expect(await warningsOf(cluster)).toContain(
      `damaged on broker ${damaged}: the disk has no room`,
    );
    fileSystem.observer = undefined;
    await cluster.repaired(damaged);
  });

  it("makes its sources compact first, whatever their dirty ratio", async () => {
    const config = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.5" };
    using cluster = await agedCluster({
      config,
      values: [],
      settingsOf: (id) => [`log.cleaner.backoff.ms=${id === 1 ? 200 : 20_000}`],
    });
    await cluster.update(VALUES.map((value, at) => [at === 7 ? "cold" : "hot", value]));
    // Only sealed segments are compacted, and a later record seals this one by its age.
    await cluster.pass(1_100);
    await cluster.update([["hot", "later"]]);
    await cluster.age();
    const cleanOffsetOf = (id: number) =>
      cluster.replica(id).hosted.service?.describe().compaction?.cleanOffset ?? 0;
    expect(BROKERS.map((id) => cleanOffsetOf(id) > 7)).toEqual([true, false, false]);
    const needed = cleanOffsetOf(1);
    await cluster.alter({ "min.cleanable.dirty.ratio": "1" });
    cluster.flip(1, 7);
    await cluster.scrubAll();
    expect(await warningsOf(cluster)).toContain("has to compact its log first");
    await cluster.repaired(1);
    expect(Math.max(cleanOffsetOf(2), cleanOffsetOf(3))).toBeGreaterThanOrEqual(needed);
    expect(cluster.countLines(UNREPAIRED)).toBeGreaterThan(0);
    expect(cluster.machine(1).errors.join()).not.toContain(UNREPAIRED);
  });
});

describe("a hole with a record and the note of an upload, while no entry may be given up", () => {
  async function tieredCluster(founders: number, values: readonly string[]) {
    const cluster = await agedCluster({
      founders,
      config: {
        "remote.storage.enable": "true",
        "remote.upload.interval.ms": "1000",
        "segment.bytes": "16384",
        "segment.ms": "86400000",
      },
      settingsOf: () => ["remote.storage.url=file:///archive"],
      values: [],
      keepsSmallSegments: true,
    });
    for (const part of [values.slice(0, 2), values.slice(2, 8), values.slice(8)]) {
      await cluster.produce(0, part);
      await cluster.pass(5_000);
    }
    await cluster.age();
    for (const id of cluster.replicas.keys()) {
      cluster.replica(id).hosted.service.saveSnapshot = () => Promise.resolve(false);
      const frames = cluster.frames(id);
      const at = frames.findLastIndex(({ frame }) => frame.baseOffset === 7);
      const { path, endPosition } = present(frames[at], "a frame");
      expect(frames[at + 1]).toMatchObject({ path, frame: { span: 0 } });
      cluster.diskOf(id).fileSystem.damage(path, endPosition - 16, new Uint8Array(32));
    }
    return cluster;
  }

  it.each([
    [1, 60],
    [3, 60],
    [1, 8],
  ])("is left to the archive (%i replicas, %i records)", async (founders, count) => {
    const values = [...VALUES, ...VALUES].slice(0, count);
    using cluster = await tieredCluster(founders, values);
    await cluster.scrubAll();
    expect(await cluster.read(0)).toEqual(values);
    expect(await warningsOf(cluster)).not.toContain("damaged");
    expect(cluster.replica(1).log.logStartOffset).toBeGreaterThan(7);
    expect(cluster.replica(1).log.logStartOffset).toBeLessThan(40);
    await cluster.crashAndRestart();
    await cluster.repaired(...cluster.replicas.keys());
    expect(await cluster.read(0)).toEqual(values);
    expect(cluster.losses).toEqual([]);
  });

  it("does not cost earlier records that the archive cannot return", async () => {
    using cluster = await tieredCluster(1, VALUES);
    const archive = present(cluster.replica(1).hosted.archive, "an archive");
    const read = archive.read.bind(archive);
    archive.read = (range) =>
      range.fromOffset < 2 ? Promise.reject(new Error("an object is missing")) : read(range);
    await cluster.scrubAll();
    expect(await warningsOf(cluster)).toContain("an object is missing");
    expect(cluster.replica(1).log.logStartOffset).toBe(0);
  });
});

describe("a range without a good copy", () => {
  it.each([3, 1])("stops its readers, but not the writes to %i replicas", async (founders) => {
    using cluster = await agedCluster({ founders });
    for (const id of cluster.replicas.keys()) cluster.flip(id, 7);
    for (const count of [VALUES.length, VALUES.length + 1]) {
      await expect(fetchAt(cluster, 7)).rejects.toMatchObject(NAMES_OFFSET);
      expect(await fetchAt(cluster, 6, 50_000)).toMatchObject({ nextOffset: 7 });
      expect(await fetchAt(cluster, 8)).toMatchObject({ nextOffset: 9 });
      expect(await warningsOf(cluster)).toContain("orders/0: offset 7 is damaged on broker");
      await cluster.produce(0, ["later"]);
      expect(await fetchAt(cluster, count)).toMatchObject({ nextOffset: count + 1 });
      await cluster.crashAndRestart();
    }
    expect(cluster.losses).toEqual([]);
  });

  it("is logged as an error once it has lasted", async () => {
    using cluster = await agedCluster({ founders: 1 });
    const errors = () => cluster.machine(1).errors.filter((line) => line.includes(UNREPAIRED));
    cluster.flip(1, 7);
    await cluster.scrubAll();
    await cluster.pass(60_000);
    expect(errors()).toEqual([]);
    await cluster.pass(600_000);
    expect(errors()).toHaveLength(1);
  });

  it("keeps a new replica from joining", async () => {
    using cluster = await agedCluster();
    for (const id of BROKERS) cluster.flip(id, 7);
    await cluster.start(4);
    const move = { topic: "orders", partition: 0, brokers: [1, 2, 4], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.pass(20_000);
    expect(cluster.brokersOf("orders/0").toSorted((a, b) => a - b)).toEqual(BROKERS);
    expect(cluster.replicas.get(4)?.log.nextOffset ?? 0).toBeLessThanOrEqual(7);
    expect(await warningsOf(cluster)).toContain("orders/0: offset 7 is damaged on broker");
    await cluster.produce(0, ["later"]);
    expect(cluster.losses).toEqual([]);
  });
});

it("stops warning of a range without a good copy once its records are deleted", async () => {
  using cluster = await agedCluster();
  for (const id of BROKERS) cluster.flip(id, 1);
  await cluster.scrubAll();
  expect(await warningsOf(cluster)).toContain("offset 1");
  await cluster.retried(0, (leader) => leader.deleteRecords({ before: 2, timeoutMs: 5_000 }));
  expect(await warningsOf(cluster)).toBe("");
  expect(await cluster.read(0)).toEqual(VALUES.slice(2));
});

describe("a whole replica is still replaced", () => {
  it.for([{ ids: [2] }, { ids: [2, 3] }])(
    "when holes among deleted records keep brokers $ids from erasing",
    async ({ ids }) => {
      const others = BROKERS.filter((id) => !ids.includes(id));
      const config = { "index.keys": "true", "erasure.ms": "86400000", "segment.ms": "86400000" };
      // These brokers make no pass, so only the others seal the first segment, and then drop it.
      const settingsOf = (id: number) => [
        `log.cleaner.backoff.ms=${ids.includes(id) ? 86_400_000 : 100}`,
      ];
      const values = VALUES.slice(0, 3);
      using cluster = await agedCluster({ config, settingsOf, values, keepsSmallSegments: true });
      const deleteBefore = (before: number) =>
        cluster.retried(0, (leader) => leader.deleteRecords({ before, timeoutMs: 5_000 }));
      await deleteBefore(1);
      await cluster.until(() => others.every((id) => cluster.replica(id).log.erasedOffset === 3));
      // This record must be in the first segment before the deletion seals it.
      await cluster.produce(0, ["later"]);
      await cluster.pass(2_000);
      await deleteBefore(3);
      await cluster.until(
        () => others.every((id) => cluster.replica(id).log.firstIndex > 3),
        120_000,
      );
      await cluster.age();
      for (const id of ids) cluster.flip(id, 1);
      await cluster.scrubAll();
      await cluster.until(() => cluster.countLines("orders/0 aside") === ids.length, 120_000);
      expect(cluster.losses).toEqual(
        ids.map(() => expect.stringContaining("keeps it from erasing")),
      );
      await cluster.repaired(...ids);
      expect(await cluster.read(0)).toEqual(["later"]);
    },
  );

  it("unless it is one of two, because the other is no majority", async () => {
    using cluster = await agedCluster();
    const change = { name: "orders", replicationFactor: 2, isDryRun: false };
    await cluster.settled(cluster.services.repairs.alterReplicationFactor(change, CALL));
    await cluster.until(() => cluster.brokersOf("orders/0").length === 2);
    const id = present(cluster.leaderId(0), "a leader");
    for (let count = 1; count <= 20; count++) {
      cluster.flip(id, count);
      await cluster.settled(cluster.scrub(id));
      await cluster.pass(300);
    }
    await cluster.produce(0, ["later"]);
    expect(await cluster.read(0)).toEqual([...VALUES, "later"]);
  });

  it("when its disk keeps failing", async () => {
    using cluster = await agedCluster();
    for (let count = 1; count <= 20; count++) {
      expect(cluster.losses).toEqual([]);
      cluster.flip(2, count);
      await cluster.settled(cluster.scrub(2));
      await cluster.pass(300);
    }
    expect(cluster.losses).toEqual([expect.stringContaining("repaired 20 times within a day")]);
    await cluster.until(() => cluster.countLines("orders/0 aside") > 0);
    await cluster.repaired(2);
    expect(cluster.replica(2).log.descriptor.replicaEpoch).toBeGreaterThan(0);
  });
});
