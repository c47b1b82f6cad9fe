import { present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { recoverCluster, restoreCluster } from "@stratalog/broker";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { ClockCluster } from "../kit/simulation/clocks/clock-cluster.ts";
import { directoryOf, skipWaitsOf } from "./stopped-directories.ts";

const WINDOW_MS = 120_000;
const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const RETENTION = { ...ARCHIVED, "retention.ms": String(WINDOW_MS) };
const IDS = { ...ARCHIVED, "message.id.window.ms": String(WINDOW_MS) };

class ArchivedCluster extends ClockCluster {
  readonly store = new MemoryObjectStore();

  constructor(founders: number) {
    super(testSeed(), founders, ["remote.storage.url=file:///archive"]);
    for (const machine of this.machines) machine.store = this.store;
  }

  async write(...values: string[]): Promise<void> {
    for (const value of values) {
      await this.produce(0, [value]);
      await this.pass(6_000);
    }
  }

  async failJob(): Promise<void> {
    await this.produce(0, ["bad"]);
    await this.calls.settle(present(await this.calls.take(), "a job"), { action: "fail" });
    await this.pass(6_000);
  }

  async deadCount(): Promise<number> {
    return (await this.settled(this.services.queues.describe({ name: "mail" }, CALL))).counts.dead;
  }

  /** Replaces all brokers by a restored one whose clock is right. */
  async restore(): Promise<void> {
    await this.pass(6_000);
    for (const id of this.ids) this.wipe(id);
    this.setClocks(0);
    await restoreCluster({ store: this.store, directory: this.#directory(1), isDryRun: false });
    await this.#startAlone(1);
  }

  async recover(survivor: number, options: { archive?: object } = {}): Promise<void> {
    for (const id of this.ids) if (id !== survivor) this.wipe(id);
    this.crash(survivor);
    this.setClocks(0);
    const directories = [this.#directory(survivor)];
    const onProgress = skipWaitsOf(directories[0]!);
    const archive = options.archive && { ...options.archive, onProgress };
    await recoverCluster({ directories, surveys: [], isDryRun: false, ...options, archive });
    await this.#startAlone(survivor);
  }

  async #startAlone(id: number): Promise<void> {
    this.machine(id).settings = [...this.machine(id).settings, "seeds="];
    await this.start(id);
    await this.pass(15_000);
  }

  #directory(id: number) {
    const directory = directoryOf(this, id);
    directory.environment.clock.wallMs = () => this.machine(id).node.clock.wallMs();
    return directory;
  }
}

it("a dead job of a slow clock stays for its whole time, through two restores", async () => {
  using cluster = new ArchivedCluster(1);
  await cluster.open(ARCHIVED, { keepDeadMs: WINDOW_MS });
  cluster.setClocks(-2);
  await cluster.failJob();
  cluster.setClocks(0);
  await cluster.restore();
  expect(await cluster.deadCount()).toBe(1);
  const [first = ""] = [...cluster.store.objects.keys()][0]!.split("/");
  for (const name of cluster.store.names()) {
    if (name.startsWith(`${first}/backup/`)) cluster.store.objects.delete(name);
  }
  await cluster.restore();
  expect(await cluster.deadCount()).toBe(1);
  await cluster.pass(WINDOW_MS);
  expect(await cluster.deadCount()).toBe(0);
});

it.each([1, 2, 3])("a restore keeps records if only broker %i had a right clock", async (right) => {
  using cluster = new ArchivedCluster(3);
  cluster.setClocks(-2);
  cluster.setClocks(0, [right]);
  await cluster.open(RETENTION);
  await cluster.write("old", "new");
  await cluster.restore();
  expect(await cluster.read(0)).toContain("old");
});

it.each([2, 20 * 365 * 24])("a restore keeps the ids of a clock %i hours behind", async (hours) => {
  using cluster = new ArchivedCluster(1);
  await cluster.open(IDS);
  cluster.setClocks(-hours);
  await cluster.calls.send("payment");
  await cluster.write("a", "b");
  cluster.setClocks(0);
  await cluster.write("c", "d");
  await cluster.restore();
  expect(await cluster.calls.send("payment")).toBe(false);
});

it("a recovery learns from the archive of a slow clock that the survivor has missed", async () => {
  using cluster = new ArchivedCluster(3);
  await cluster.open(RETENTION);
  cluster.crash(3);
  cluster.setClocks(-2, [1, 2]);
  await cluster.write("old", "new");
  cluster.setClocks(0);
  await cluster.pass(6_000);
  await cluster.recover(3, { archive: { store: cluster.store } });
  expect(await cluster.read(0)).toContain("old");
});

it("a broker that joins a recovered cluster learns of a lost broker's slow clock", async () => {
  using cluster = new ArchivedCluster(3);
  await cluster.open({}, { keepDeadMs: WINDOW_MS });
  const slow = present(cluster.leaderId(0), "a leader");
  const survivor = (slow % 3) + 1;
  cluster.setClocks(-2, [slow]);
  await cluster.failJob();
  await cluster.recover(survivor);
  const joiners = cluster.ids.filter((id) => id !== survivor);
  for (const id of joiners) cluster.setSeeds(id, [survivor]);
  await cluster.start(...joiners);
  await cluster.pass(40_000);
  cluster.crash(survivor);
  await cluster.pass(10_000);
  expect(joiners).toContain(cluster.leaderId(0));
  expect(await cluster.deadCount()).toBe(1);
});
