// Two clusters on one store: a new one beside a backup, a take-over, and the old machines of a move.
import { testSeed } from "@stratalog/base/testing";
import { recoverCluster, restoreCluster, surveyDirectories } from "@stratalog/broker";
import { MemoryObjectStore, StoreFailure } from "@stratalog/object-store";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf } from "./stopped-directories.ts";

const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "10000" };
const STEP_MS = 250;
const THREE = [1, 2, 3];

/** Clusters on separate networks, whose time passes together with that of the commands. */
class Site {
  readonly store = new MemoryObjectStore();
  readonly #clusters: OperatedCluster[] = [];
  readonly #clocks: { advance(ms: number): void }[] = [];
  nowMs = 0;

  add(founders: number): OperatedCluster {
    const seed = testSeed() + 1_000 * this.#clusters.length;
    const settings = ["remote.storage.url=file:///archive"];
    const cluster = new OperatedCluster({ seed, founders, joiners: 0, settings });
    for (const machine of cluster.machines) machine.store = this.store;
    onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
    onTestFinished(() => cluster[Symbol.dispose]());
    this.#clusters.push(cluster);
    return cluster;
  }

  /** A cluster whose backup has one record. */
  async production(founders: number): Promise<OperatedCluster> {
    const cluster = this.add(founders);
    await cluster.start(...THREE.slice(0, founders));
    await cluster.pass(2_000);
    await cluster.createTopic(ARCHIVED);
    await cluster.produce(0, ["a"]);
    await this.pass(15_000);
    return cluster;
  }

  /** Stopped brokers on copies of a cluster's disks. */
  copyOf(original: OperatedCluster): OperatedCluster {
    const copy = this.add(original.machines.length);
    for (const { id } of original.machines) copy.putDisk(id, original.copyDisk(id));
    return copy;
  }

  directory(cluster: OperatedCluster, id = 1) {
    const directory = directoryOf(cluster, id);
    this.#clocks.push(directory.environment.clock);
    return directory;
  }

  restore(cluster: OperatedCluster, options = {}) {
    const directory = this.directory(cluster);
    const { store } = this;
    return this.settled(restoreCluster({ store, directory, isDryRun: false, ...options }));
  }

  async pass(durationMs: number): Promise<void> {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += STEP_MS) {
      for (const cluster of this.#clusters) await cluster.pass(STEP_MS);
      for (const clock of this.#clocks) clock.advance(STEP_MS);
    }
  }

  async settled<T>(work: Promise<T>): Promise<T> {
    const state = { isSettled: false };
    work.finally(() => (state.isSettled = true)).catch(() => {});
    while (!state.isSettled) await this.pass(STEP_MS);
    return await work;
  }

  /** The names of the objects of records. */
  get uploads(): readonly string[] {
    return this.store.names().filter((name) => name.includes("/0/0"));
  }
}

async function stopAll(cluster: OperatedCluster): Promise<void> {
  for (const machine of cluster.machines) {
    await cluster.settled(machine.stop());
    cluster.crash(machine.id);
  }
}

function troublesOf(cluster: OperatedCluster): readonly (string | undefined)[] {
  return cluster.serving.map(
    ({ services }) => services!.archive.describe(undefined, CALL).store?.trouble,
  );
}

async function readinessOf(cluster: OperatedCluster, id: number): Promise<string> {
  return (await cluster.machine(id).pages["/readyz"](new URLSearchParams())).body;
}

function takeOver(site: Site, cluster: OperatedCluster, isDryRun = false) {
  return site.settled(cluster.services.repairs.takeOverArchive({ isDryRun }, CALL));
}

describe("brokers on empty disks", () => {
  it("wait beside another cluster's backup, each says why, and a restore still works", async () => {
    const site = new Site();
    const cluster = await site.production(3);
    const { clusterId } = cluster.image;
    for (const id of THREE) cluster.wipe(id);
    for (const id of THREE) cluster.launch(id);
    await site.pass(20_000);
    for (const id of THREE) {
      expect(await readinessOf(cluster, id)).toContain(`ignored.clusters=${clusterId}`);
    }
    cluster.crash(1);
    await site.restore(cluster);
    await cluster.start(1);
    await cluster.reach(() => (cluster.serving.length === 3 ? [] : ["brokers wait"]));
    expect(await cluster.read(0)).toEqual(["a"]);
  });

  it("wait for a store that fails, which a cluster that has formed does not", async () => {
    const site = new Site();
    const cluster = site.add(1);
    const fail = () => Promise.reject(new StoreFailure("refused", "access denied"));
    site.store.list = fail;
    cluster.launch(1);
    await site.pass(5_000);
    expect(await readinessOf(cluster, 1)).toMatch(/cannot be searched.*access denied/);
    Reflect.deleteProperty(site.store, "list");
    await site.pass(5_000);
    expect(cluster.serving).toHaveLength(1);
    cluster.crash(1);
    site.store.list = site.store.get = fail;
    expect(await cluster.tryStart(1)).toBe("ready");
  });
});

describe("a take-over", () => {
  it("is refused while the original runs, also during an election and with a wrong clock", async () => {
    const site = new Site();
    const original = await site.production(3);
    const practice = site.add(1);
    const running = `cluster ${original.image.clusterId} is running`;
    for (const machine of original.machines) machine.aheadMs = -86_400_000;
    await expect(site.restore(practice, { takesOver: true })).rejects.toThrow(running);
    await site.restore(practice);
    await practice.start(1);
    for (const id of THREE) {
      await original.settled(original.machine(id).stop());
      original.crash(id);
      await expect(takeOver(site, practice)).rejects.toThrow(running);
      await original.start(id);
    }
    expect(practice.image.archive?.earlier).toMatchObject([{ isTakenOver: false }]);
  });

  it("waits 25 seconds after a crash, but only once", async () => {
    const site = new Site();
    const original = await site.production(1);
    const { clusterId } = original.image;
    const restored = site.add(1);
    await site.restore(restored);
    await restored.start(1);
    original.crash(1);
    const beganMs = site.nowMs;
    expect(await takeOver(site, restored, true)).toEqual([clusterId]);
    expect(await takeOver(site, restored)).toEqual([clusterId]);
    expect(site.nowMs - beganMs).toBeGreaterThanOrEqual(25_000);
    expect(site.nowMs - beganMs).toBeLessThan(28_000);
    await site.pass(2_000);
    // The restored cluster's records are still under the original's id.
    const second = site.restore(site.add(1), { clusterId, takesOver: true });
    await expect(second).rejects.toThrow("which has taken over the same backup, is running");
  });

  it.each([1, 3])("does not wait for %i brokers that have stopped cleanly", async (count) => {
    const site = new Site();
    await stopAll(await site.production(count));
    const beganMs = site.nowMs;
    await site.restore(site.add(1), { takesOver: true });
    expect(site.nowMs - beganMs).toBeLessThan(5_000);
  });

  it("is no part of a recovery from copies of a running cluster's disks", async () => {
    const site = new Site();
    const copy = site.copyOf(await site.production(3));
    const archive = { store: site.store };
    const recover = (options = {}) => {
      const directories = [site.directory(copy)];
      return site.settled(
        recoverCluster({ directories, surveys: [], isDryRun: false, ...options }),
      );
    };
    await expect(recover({ archive })).rejects.toThrow("is running");
    const survey = site.settled(surveyDirectories([site.directory(copy)], archive));
    await expect(survey).rejects.toThrow("is running");
    await recover();
    await copy.start(1);
    expect(copy.image.archive?.earlier).toMatchObject([{ isTakenOver: false }]);
  });
});

describe("a bucket that caps the versions of one object", () => {
  it("keeps a cluster healthy and visible to a take-over, with few objects", async () => {
    const site = new Site();
    const versions = new Map<string, number>();
    const put = site.store.put.bind(site.store);
    site.store.put = (name, parts) => {
      versions.set(name, (versions.get(name) ?? 0) + 1);
      if (versions.get(name)! <= 60) return put(name, parts);
      return Promise.reject(new StoreFailure("refused", "too many versions"));
    };
    const original = await site.production(1);
    for (let start = 0; start < 6; start++) {
      await original.crashAndRestart();
      await original.pass(300_000);
      expect(troublesOf(original)).toEqual([undefined]);
    }
    await expect(site.restore(site.add(1), { takesOver: true })).rejects.toThrow("is running");
    expect(site.store.names().filter((name) => name.includes("/alive"))).toHaveLength(2);
  });
});

describe("a second cluster with the same id", () => {
  const second = expect.stringContaining("a second cluster with the id");

  it.each([1, 3])("on %i old machines fails and writes nothing", async (count) => {
    const site = new Site();
    const ids = THREE.slice(0, count);
    const old = await site.production(count);
    await stopAll(old);
    const moved = site.copyOf(old);
    await moved.start(...ids);
    await site.pass(5_000);
    let writeCount = 0;
    const noteWrite = async () => {
      writeCount++;
    };
    const counted = Object.assign(Object.create(site.store), { put: noteWrite, delete: noteWrite });
    for (const machine of old.machines) machine.store = counted;
    await old.start(...ids);
    await old.produce(0, ["old"]);
    await moved.produce(0, ["new"]);
    await site.pass(25_000);
    expect(troublesOf(old)).toEqual(ids.map(() => second));
    expect(troublesOf(moved)).toEqual(ids.map(() => undefined));
    expect(site.uploads).toHaveLength(2);
    await stopAll(moved);
    await site.pass(40_000);
    expect(troublesOf(old)).toEqual(ids.map(() => second));
    expect(writeCount).toBe(0);
  });

  it("from snapshots stops the uploads of both, until it is stopped", async () => {
    const site = new Site();
    const original = await site.production(3);
    const copy = site.copyOf(original);
    await copy.start(...THREE);
    await site.pass(40_000);
    for (const cluster of [original, copy]) {
      expect(troublesOf(cluster)).toEqual([second, second, second]);
      await cluster.produce(0, [cluster === copy ? "copy" : "b"]);
    }
    await site.pass(20_000);
    expect(site.uploads).toHaveLength(1);
    for (const id of THREE) copy.crash(id);
    await site.pass(60_000);
    expect(troublesOf(original)).toEqual([undefined, undefined, undefined]);
    expect(site.uploads).toHaveLength(2);
  });

  it("is not what restarts and power cuts look like", async () => {
    const site = new Site();
    const cluster = await site.production(3);
    const watch = async () => {
      for (let step = 0; step < 12; step++) {
        expect(troublesOf(cluster).filter(Boolean)).toEqual([]);
        await site.pass(1_000);
      }
    };
    for (const id of THREE) {
      cluster.crash(id);
      await cluster.start(id);
      await watch();
    }
    await cluster.crashAndRestart();
    await watch();
  });
});
