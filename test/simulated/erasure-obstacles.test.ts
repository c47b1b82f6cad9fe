// What holds the confirmation of an erasure back, and what is left once it is confirmed.
import { encodeUtf8, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder, ERASE_HEADER } from "@stratalog/record-batch";
import { expect, onTestFailed, test } from "vitest";
import { orderEvents } from "../kit/loads/order-events.ts";
import { hasText } from "../kit/observers/zstd-frames.ts";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";
import { ARCHIVE_SETTING, ARCHIVED, COMPRESSED } from "../kit/simulation/runner/world.ts";

const BROKERS = [1, 2, 3];
const EVERYWHERE = ["broker 1", "broker 2", "broker 3", "archive"];
const HOUR_MS = 3_600_000;
const QUICK = { "erasure.ms": "2000" };
/** No pass begins during a test, until the topic gets the deadline `QUICK`. */
const LATE = { "erasure.ms": String(24 * HOUR_MS) };
const SECRET = "the street of ann";
const NEIGHBOURS = ["bob has opened an account", "bob has paid", "cy has paid", "cy has left"];
/** The archive of a new topic has all its records after this time. */
const UPLOAD_MS = 8_000;
/** Each erasure of these tests is confirmed well within this time, unless something holds it back. */
const AMPLE_MS = 20_000;

/** Brokers with an archive, whose topic `orders` has erasure. */
class ErasingCluster extends AgingCluster {
  readonly store = new MemoryObjectStore();

  static async found(founders: number, config = {}, replicationFactor = founders) {
    const settings = [
      ARCHIVE_SETTING,
      "log.cleaner.backoff.ms=200",
      `repair.keep.files.ms=${HOUR_MS}`,
      `default.replication.factor=${replicationFactor}`,
    ];
    const cluster = new ErasingCluster({ seed: testSeed(), founders, joiners: 0, settings });
    onTestFailed(() => console.log(cluster.lines.slice(-25).join("\n")));
    for (const machine of cluster.machines) machine.store = cluster.store;
    await cluster.start(...cluster.machines.map(({ id }) => id));
    await cluster.createTopic({ "index.keys": "true", ...ARCHIVED, ...QUICK, ...config });
    return cluster;
  }

  /** Stores one batch, and returns its offset. A value of null erases its key. */
  async write(...records: readonly (readonly [string, string | null])[]): Promise<number> {
    const builder = new BatchBuilder();
    for (const [key, value] of records) {
      builder.append({
        key: encodeUtf8(key),
        value: value === null ? null : encodeUtf8(value),
        headers: value === null ? [{ key: ERASE_HEADER, value: null }] : [],
        timestampMs: Math.floor(this.kernel.wallMs()),
      });
    }
    const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
    return (await this.retried(0, (leader) => leader.produce(request))).baseOffset;
  }

  /** Ann gets offset 1 in a batch of her own, and offset 3 in one with her neighbours. */
  async fill(): Promise<void> {
    await this.write(["bob", NEIGHBOURS[0]]);
    await this.write(["ann", SECRET]);
    await this.write(["bob", NEIGHBOURS[1]], ["ann", SECRET], ["cy", NEIGHBOURS[2]]);
    await this.write(["cy", NEIGHBOURS[3]]);
    await this.pass(UPLOAD_MS);
  }

  async alter(set: Record<string, string>): Promise<void> {
    const change = { name: "orders", set, reset: [], isDryRun: false };
    await this.settled(this.services.topics.alterConfig(change, CALL));
  }

  async restart(id: number, ...settings: string[]): Promise<void> {
    this.crash(id);
    this.machine(id).settings = [...this.machine(id).settings, ...settings];
    await this.start(id);
  }

  filesWith(id: number, text: string): string[] {
    const files = [...this.diskOf(id).fileSystem.files()];
    return files.filter(([, bytes]) => hasText(bytes, text)).map(([path]) => path);
  }

  /** The places that have a text, plain or compressed. */
  placesOf(text: string): string[] {
    const brokers = this.machines.filter(({ id }) => this.filesWith(id, text).length > 0);
    const isArchived = [...this.store.objects.values()].some((bytes) => hasText(bytes, text));
    return [...brokers.map(({ id }) => `broker ${id}`), ...(isArchived ? ["archive"] : [])];
  }

  async waitsOf(mark: number): Promise<string[]> {
    const query = { topic: "orders", partition: 0, offsets: [mark], topicId: "", clusterId: "" };
    const waits = await this.retried(0, () =>
      this.machine(this.leaderId(0)).services.erasures.waitsFor(query, CALL),
    );
    return waits.map(({ kind, message }) => `${kind}: ${message}`);
  }

  /** Expects that a mark still waits for exactly these things when all else is long done. */
  async expectHeld(mark: number, ...texts: string[]): Promise<void> {
    await this.pass(AMPLE_MS);
    const waits = await this.waitsOf(mark);
    expect(waits.toSorted()).toEqual(texts.map((text) => expect.stringContaining(text)));
  }

  /** Searches at the moment of the confirmation, which an interrupted upload delays by a minute. */
  async expectErased(mark: number, text = SECRET): Promise<void> {
    const endMs = this.kernel.monotonicMs() + 60_000 + AMPLE_MS;
    while ((await this.waitsOf(mark)).length > 0 && this.kernel.monotonicMs() < endMs) {
      await this.pass(250);
    }
    expect(this.placesOf(text)).toEqual([]);
    expect(await this.waitsOf(mark)).toEqual([]);
  }
}

/** Takes all jobs of the queue `mail`, and reports them as done. */
async function finishJobs(cluster: ErasingCluster): Promise<void> {
  const { work } = cluster.machine(cluster.leaderId(0)).services;
  const sources = [{ queue: work.resolve({ name: "mail" }, CALL.principal) }];
  const request = { sources, worker: "mailer", maxJobs: 100, maxBytes: 1 << 20, maxWaitMs: 2_000 };
  const { taken } = await cluster.settled(work.take({ ...request, ...CALL }, CALL.principal));
  const { queue, token, jobs } = present(taken[0], "jobs");
  const settlements = jobs.map((range) => ({ ...range, holder: { token }, action: "done" }));
  await cluster.settled(work.settle(queue, 0, settlements, CALL.principal));
}

test("a replica that was down holds the confirmation back, and erases when it returns", async () => {
  using cluster = await ErasingCluster.found(3);
  await cluster.fill();
  expect(cluster.placesOf(SECRET)).toEqual(EVERYWHERE);
  cluster.crash(3);
  const mark = await cluster.write(["ann", null]);
  await cluster.expectHeld(mark, "broker 3 cannot confirm: ");
  expect(cluster.placesOf(SECRET)).toEqual(["broker 3"]);

  await cluster.start(3);
  await cluster.expectErased(mark);
  expect(await cluster.read(0)).toEqual(NEIGHBOURS);
});

test("a waiting job holds every replica back, in a topic with message ids", async () => {
  using cluster = await ErasingCluster.found(3, { "message.id.window.ms": "1000" });
  const queue = { name: "mail", topic: "orders", from: "earliest" };
  await cluster.settled(cluster.services.queues.create(queue, CALL));
  await cluster.fill();
  const mark = await cluster.write(["ann", null]);
  await cluster.expectHeld(mark, ...BROKERS.map(() => "queue mail has the waiting job 0/0"));
  expect(cluster.placesOf(SECRET)).toEqual(EVERYWHERE);

  await finishJobs(cluster);
  await cluster.expectErased(mark);
  expect(await cluster.read(0)).toEqual(NEIGHBOURS);
});

test("the files that a move has set aside hold it back, and go within the deadline", async () => {
  using cluster = await ErasingCluster.found(3, LATE, 1);
  await cluster.fill();
  const [from] = cluster.brokersOf("orders/0");
  const move = { topic: "orders", partition: 0, brokers: [(from % 3) + 1], isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.pass(AMPLE_MS);
  expect(cluster.filesWith(from, SECRET).join()).toContain(".aside-");
  const mark = await cluster.write(["ann", null]);
  expect(await cluster.waitsOf(mark)).toContainEqual(expect.stringMatching(/^files: .*\.aside-/));

  // repair.keep.files.ms would keep them for an hour.
  await cluster.alter(QUICK);
  await cluster.expectErased(mark);
  expect(await cluster.read(0)).toEqual(NEIGHBOURS);
});

test("a range that is repaired from a replica that has not erased is erased again", async () => {
  using cluster = await ErasingCluster.found(3, { "remote.storage.enable": "false" });
  await cluster.restart(3, `log.cleaner.backoff.ms=${HOUR_MS}`);
  await cluster.fill();
  const mark = await cluster.write(["ann", null]);
  await cluster.expectHeld(mark, "the replica on broker 3");
  await cluster.age();
  // Only broker 3 then has this batch intact, with ann's event still in it.
  for (const id of [1, 2]) cluster.flip(id, 2);
  await cluster.settled(cluster.scrub(1));
  await cluster.until(() => cluster.filesWith(1, SECRET).length > 0);
  expect(cluster.placesOf(SECRET)).toContain("broker 1");
  await cluster.settled(cluster.scrub(2));
  await cluster.repaired(1, 2);

  await cluster.restart(3, "log.cleaner.backoff.ms=200");
  await cluster.expectErased(mark);
  expect(await cluster.read(0)).toEqual(NEIGHBOURS);
});

test("a range without a good copy is named, and holds it back until its segment is deleted", async () => {
  // A backup would be a good copy.
  using cluster = await ErasingCluster.found(3, { "remote.storage.enable": "false" });
  await cluster.write(["bob", "an event that every replica loses"]);
  // This pass seals the segment, and removes its copy from the write-ahead log.
  await cluster.expectErased(await cluster.write(["cy", null]));
  await cluster.age();
  // A broker would repair the others from its cache.
  await cluster.crashAndRestart();
  await cluster.write(["ann", SECRET]);
  for (const id of BROKERS) cluster.flip(id, 0);
  const mark = await cluster.write(["ann", null]);
  const reasons = ["before offset 2 has a damaged range", "is being repaired"];
  await cluster.expectHeld(mark, ...BROKERS.flatMap(() => reasons));

  await cluster.retried(0, (leader) => leader.deleteRecords({ before: 2, timeoutMs: 5_000 }));
  await cluster.expectErased(mark);
});

test("paused uploads hold it back", async () => {
  using cluster = await ErasingCluster.found(1, LATE);
  await cluster.fill();
  const mark = await cluster.write(["ann", null]);
  await cluster.pass(UPLOAD_MS);
  await cluster.alter({ ...QUICK, "remote.log.copy.disable": "true" });
  await cluster.expectHeld(mark, "remote.log.copy.disable has paused the uploads");
  expect(cluster.placesOf(SECRET)).toEqual(["archive"]);

  await cluster.alter({ "remote.log.copy.disable": "false" });
  await cluster.expectErased(mark);
  expect(await cluster.read(0)).toEqual(NEIGHBOURS);
});

test("every replica erases from compressed segments, which stay compressed", async () => {
  using cluster = await ErasingCluster.found(3, { ...COMPRESSED, "segment.bytes": "1048576" });
  const others = orderEvents(0, 300);
  for (const event of others.slice(0, 30)) await cluster.write(["dee", event]);
  // This record is larger than a block, so it is compressed in slices.
  await cluster.write(["ann", JSON.stringify([...others, SECRET])]);
  await cluster.fill();
  const plainSegments = () =>
    BROKERS.flatMap((id) =>
      cluster
        .frames(id)
        .filter(({ frame }) => frame.kind === "data" && frame.baseOffset <= 30)
        .flatMap(({ segment, path }) => (segment.storedBytes === undefined ? path : [])),
    );
  await cluster.pass(AMPLE_MS);
  expect(plainSegments()).toEqual([]);
  expect(cluster.placesOf(SECRET)).toEqual(EVERYWHERE);

  // A plain result would now stay plain.
  await cluster.alter({ "segment.compression.delay.ms": String(HOUR_MS) });
  await cluster.expectErased(await cluster.write(["ann", null]));
  expect(plainSegments()).toEqual([]);
  expect(await cluster.read(0)).toEqual([...others.slice(0, 30), ...NEIGHBOURS]);
});

test("a hundred erasures rewrite each segment once, and upload one base", async () => {
  using cluster = await ErasingCluster.found(1, { ...LATE, "segment.bytes": "4096" });
  const kept = Array.from({ length: 100 }, (_, at) => `the street of neighbour ${at}`.padEnd(200));
  for (const [at, value] of kept.entries()) {
    await cluster.write([`gone ${at}`, SECRET], [`kept ${at}`, value]);
  }
  let mark = 0;
  for (const at of kept.keys()) mark = await cluster.write([`gone ${at}`, null]);
  await cluster.pass(UPLOAD_MS);
  expect(cluster.placesOf(SECRET)).toEqual(["broker 1", "archive"]);

  // Each rewrite makes a file whose name has its first entry and a new generation.
  const rewritten = new Set<string>();
  cluster.diskOf(1).fileSystem.observer = ({ operation, path }) => {
    if (operation === "write" && /\/\d+-\d+\.seg$/.test(path)) rewritten.add(path);
  };
  await cluster.alter(QUICK);
  await cluster.expectErased(mark);
  const firstEntries = [...rewritten].map((path) => path.replace(/-\d+\.seg$/, ""));
  expect(firstEntries.length).toBeGreaterThan(2);
  expect(firstEntries).toEqual([...new Set(firstEntries)]);
  const attempts = cluster.store
    .names()
    .flatMap((name) => /whole\/\w+-(\w+)/.exec(name)?.[1] ?? []);
  expect(new Set(attempts)).toEqual(new Set(["00000000"]));
  expect(await cluster.read(0)).toEqual(kept);
});
