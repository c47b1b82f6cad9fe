import { BASE_LEVEL, CodedError, encodeUtf8, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { FileSystemError } from "@stratalog/log-store";
import { decodeBatch } from "@stratalog/record-batch";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { ANONYMOUS } from "@stratalog/services";
import { describe, expect, it } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { recover } from "./stopped-directories.ts";

// The key index of whole simulated brokers, where it meets their other work.

const TOPIC = "entities";
const INDEXED = { "index.keys": "true" };
const WINDOW = { "message.id.window.ms": "3600000" };
const WHOLE = { direction: "forwards", maxRecords: 1_000, maxBytes: 1e6 } as const;

type Event = { readonly id?: string; readonly value?: Uint8Array | null };

/** The topic's only partition, on brokers 1 to 3. */
class Entities {
  readonly #cluster: ChangingCluster;

  constructor(cluster: ChangingCluster) {
    this.#cluster = cluster;
    for (const machine of cluster.machines) machine.indexLimits = { tableRows: 4 };
  }

  create(config: Record<string, string>): Promise<unknown> {
    const creation = { name: TOPIC, partitionCount: 1, config, isDryRun: false };
    return this.#cluster.settled(this.#cluster.services.topics.create(creation, CALL));
  }

  async append(key: string, event: Event = {}, expected?: number | "none") {
    const events = [{ value: encodeUtf8("event".padEnd(200)), timestampMs: 1_000, ...event }];
    const append = { topic: TOPIC, key: encodeUtf8(key), events, expected, timeoutMs: 5_000 };
    return await this.#atLeader((streams) => streams.append(append, ANONYMOUS));
  }

  async read(key: string) {
    const { batches, revision } = await this.#atLeader((streams) =>
      streams.read({ ...WHOLE, topic: TOPIC, key: encodeUtf8(key) }, ANONYMOUS),
    );
    const offsets = batches.flatMap((batch) => Array.from(decodeBatch(batch), (one) => one.offset));
    return { offsets, revision };
  }

  get leaderId(): number | undefined {
    return this.#cluster.serving.find(({ services }) => {
      try {
        return services?.finder.find({ topic: TOPIC, partition: 0 }, "fetch", ANONYMOUS).isLeader;
      } catch (error) {
        if (!CodedError.is(error)) throw error;
        return false;
      }
    })?.id;
  }

  /** A broker's log goes on, but it can write no run until the returned function is called. */
  stall(id: number): () => void {
    const { fileSystem } = this.#cluster.diskOf(id);
    fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !path.includes("/indexes/")) return;
      throw new FileSystemError("ENOSPC", operation, path);
    };
    return () => (fileSystem.observer = undefined);
  }

  async #atLeader<T>(call: (streams: ChangingCluster["services"]["streams"]) => Promise<T>) {
    const cluster = this.#cluster;
    for (let attempt = 0; ; attempt++) {
      await cluster.until(() => this.leaderId !== undefined);
      try {
        const { services } = cluster.machine(present(this.leaderId, "a leader"));
        return await cluster.settled(call(present(services, "services").streams));
      } catch (error) {
        if (!CodedError.is(error) || !error.retriable || attempt > 100) throw error;
        await cluster.pass(100);
      }
    }
  }
}

async function started(joiners = 0, settings: readonly string[] = []) {
  const all = ["auto.replica.rebalance.enable=false", ...settings];
  const cluster = new OperatedCluster({ seed: testSeed(), founders: 3, joiners, settings: all });
  const entities = new Entities(cluster);
  await cluster.start(1, 2, 3);
  return { cluster, entities };
}

describe("a key index", () => {
  it("is built from a copied log before its replica joins, which then answers as leader", async () => {
    const { cluster, entities } = await started(1);
    using _ = cluster;
    await entities.create({ ...INDEXED, ...WINDOW });
    // Several reads of the log, so that an index which cannot write stays behind.
    const value = new Uint8Array(20_000);
    for (let at = 0; at < 40; at++) {
      await entities.append(at % 10 === 0 ? "a" : "b", { id: `id-${at}`, value });
    }
    await cluster.start(4);
    const resume = entities.stall(4);
    const move = { topic: TOPIC, partition: 0, brokers: [4, 1, 2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.pass(5_000);
    expect(cluster.lines.filter((line) => line.includes("copied a replica's"))).toHaveLength(1);
    expect(cluster.brokersOf(`${TOPIC}/0`)).not.toContain(4);
    resume();
    await cluster.reach(() => (entities.leaderId === 4 ? [] : ["broker 4 does not lead"]));
    expect(await entities.read("a")).toEqual({ offsets: [0, 10, 20, 30], revision: 30 });
    const known = { revision: 10, duplicate: true };
    expect(await entities.append("a", { id: "id-10" })).toMatchObject(known);
    expect(await entities.append("a", {}, 30)).toMatchObject({ revision: 40 });
  });

  it("knows message ids under every leader, through a rolling upgrade", async () => {
    using cluster = new OperatedCluster({ seed: testSeed(), founders: 3 });
    const entities = new Entities(cluster);
    for (const one of cluster.machines) one.featureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
    await cluster.start(1, 2, 3);
    await entities.create(WINDOW);
    const keys = ["first"];
    await entities.append("first", { id: "1" });
    const restart = async (id = present(entities.leaderId, "a leader")) => {
      cluster.crash(id);
      cluster.machine(id).featureLevels = BUILD_FEATURE_LEVELS;
      await cluster.pass(3_000);
      await cluster.start(id);
      for (const [revision, key] of keys.entries()) {
        expect(await entities.append(key, { id: "1" })).toMatchObject({
          revision,
          duplicate: true,
        });
      }
    };
    for (const id of [1, 2, 3]) await restart(id);
    await cluster.pass(5_000);
    await cluster.settled(cluster.services.cluster.changeUpgrade("finish", CALL));
    await cluster.pass(1_000);
    for (const key of ["a", "b", "c"]) {
      expect(await entities.append(key, { id: "1" })).toMatchObject({ duplicate: false });
      keys.push(key);
      await restart();
    }
  });

  it("looks up batches of all sizes in the segments after every broker has crashed", async () => {
    const { cluster, entities } = await started();
    using _ = cluster;
    await entities.create({ ...INDEXED, "segment.bytes": "1048576" });
    // Batches that share a row of the segment's index, and batches that have their own.
    const sizes = [100, 20_000, 20_000];
    for (let at = 0; at < 12; at++) {
      await entities.append(at % 2 === 0 ? "a" : "b", {
        value: new Uint8Array(sizes[at % 3] ?? 0),
      });
    }
    await cluster.pass(2_000);
    for (const id of [1, 2, 3]) cluster.crash(id);
    await cluster.start(1, 2, 3);
    expect(await entities.read("a")).toEqual({ offsets: [0, 2, 4, 6, 8, 10], revision: 10 });
    let readCount = 0;
    const { fileSystem } = cluster.diskOf(present(entities.leaderId, "a leader"));
    fileSystem.observer = ({ operation, path }) => {
      if (operation === "read" && path.endsWith(".seg")) readCount++;
    };
    expect(await entities.read("b")).toEqual({ offsets: [1, 3, 5, 7, 9, 11], revision: 11 });
    expect(readCount).toBeGreaterThan(0);
  });

  it("follows the log that a recovery has left, whose lost offsets are used again", async () => {
    const { cluster, entities } = await started();
    using _ = cluster;
    await entities.create({ ...INDEXED, ...WINDOW });
    for (let at = 0; at < 6; at++) await entities.append("a", { id: `kept-${at}` });
    await cluster.pass(200);
    cluster.crash(3);
    for (let at = 0; at < 6; at++) await entities.append("a", { id: `lost-${at}` });
    for (const id of [1, 2]) cluster.wipe(id);
    await recover(cluster, [3]);
    await cluster.start(3);
    expect(await entities.append("b", { id: "lost-0" }, "none")).toMatchObject({ revision: 6 });
    expect(await entities.append("a", { id: "kept-1" })).toMatchObject({ duplicate: true });
    await expect(entities.append("a", {}, 11)).rejects.toMatchObject({
      details: { actualRevision: 5 },
    });
    await cluster.start(1, 2);
    await cluster.healed();
    cluster.wipe(3);
    expect(await entities.read("a")).toEqual({ offsets: [0, 1, 2, 3, 4, 5], revision: 5 });
    expect(await entities.read("b")).toEqual({ offsets: [6], revision: 6 });
  });

  it("has a tombstone in a run before compaction removes it", async () => {
    const { cluster, entities } = await started(0, ["log.cleaner.backoff.ms=300"]);
    using _ = cluster;
    const compacted = { "max.compaction.lag.ms": "100", "delete.retention.ms": "0" };
    await entities.create({ ...INDEXED, ...compacted, "cleanup.policy": "compact" });
    for (const key of "abbb") await entities.append(key);
    await cluster.pass(500);
    for (const id of [1, 2, 3]) entities.stall(id);
    await entities.append("a", { value: null });
    for (let at = 0; at < 8; at++) {
      await entities.append("b");
      await cluster.pass(1_500);
    }
    expect((await entities.read("a")).offsets.at(-1)).toEqual(4);
    await cluster.crashAndRestart();
    expect(await entities.read("a")).toMatchObject({ revision: "none" });
  });

  it("is refused in a topic without an index, as are message ids", async () => {
    using cluster = new ChangingCluster({ seed: testSeed(), founders: 1, joiners: 0 });
    const entities = new Entities(cluster);
    await cluster.start(1);
    await entities.create({});
    await expect(entities.read("a")).rejects.toThrow("has no key index");
    await expect(entities.append("a", {}, "none")).rejects.toThrow("has no key index");
    await expect(entities.append("a", { id: "x" })).rejects.toThrow("message.id.window.ms");
    expect(await entities.append("a")).toMatchObject({ revision: 0 });
  });
});
