import type { Stratalog } from "@stratalog/client";
import { expect, vi } from "vitest";
import { replayAll } from "../../kit/loads/acknowledged-load.ts";
import { clientOf, contentsOf, type Fixture, PASSWORD } from "./fixture.ts";
import { countWords, offsetStoreOn, snapshotStoreOn } from "./user-stores.ts";

// What this build must find of each feature in feature-writers.ts.

/** `kept` is what the feature's writer returned. */
type Step = (log: Stratalog, kept: unknown, brokers: string[]) => Promise<unknown>;

interface FeatureCheck {
  /** Compares, and changes nothing. */
  readonly find?: Step;
  /** Goes on working with the feature. It runs once, after `find`. */
  readonly use?: Step;
  /** Whether `find` also holds for a cluster that was restored from the bucket. */
  readonly isInBucket?: boolean;
}

export async function valuesOf(log: Stratalog, topic: string, options = {}): Promise<unknown[]> {
  const values = [];
  for await (const record of log.replay({ topic, ...options })) values.push(record.text());
  return values;
}

async function expectRuns(log: Stratalog, name: string, schedules: readonly string[]) {
  const queue = log.queue({ name });
  const before = await queue.schedules();
  const worker = await queue.work({ handler: () => {} });
  const advanced = async () =>
    (await queue.schedules()).filter(({ runCount }, at) => runCount > before[at].runCount);
  await expect.poll(advanced).toMatchObject(schedules.map((each) => ({ name: each })));
  await worker.close();
}

/** Waits until only the second of the jobs from `eraseAfterJobs` has a result. */
export async function expectErasedResult(log: Stratalog, name: string, [ofAnn, ofBob]) {
  const resultOf = (job) => log.queue({ name }).result(job);
  await expect.poll(() => resultOf(ofAnn).catch(({ code }) => code)).toBe("RESULT_NOT_AVAILABLE");
  expect(await resultOf(ofBob)).toBe("to bob");
}

const FEATURE_CHECKS: Readonly<Record<string, FeatureCheck>> = {
  topics: {
    isInBucket: true,
    async find(log) {
      expect((await log.admin().listTopics()).map(({ name }) => name)).not.toContain("deleted");
      const { config } = await log.admin().describeTopic("orders");
      expect(config).toContainEqual(
        expect.objectContaining({ name: "retention.ms", value: "3600000000" }),
      );
    },
  },

  // The comparison of the topics covers these two.
  expiredRecords: {},
  deletedRecords: {},

  groups: {
    isInBucket: true,
    async find(log) {
      expect(await log.admin().groupLag("audit")).toMatchObject([{ committed: 1n }]);
      expect(await log.admin().groupLag("billing")).toMatchObject([{ committed: 3n }]);
    },
    async use(log) {
      await using member = log.consumer({ group: "audit", topics: ["invoices"] });
      for await (const record of member) return expect(record.text()).toBe("b");
    },
  },

  viewSnapshots: {
    async find(log, snapshots) {
      const fold = vi.fn((count = 0) => count + 1);
      const store = snapshotStoreOn(structuredClone(snapshots));
      await using view = await log.materialize({
        topic: "visits",
        fold,
        store,
        name: "visits",
        version: 1,
      });
      expect([view.get("a"), view.get("b"), fold.mock.calls.length]).toEqual([3, 1, 1]);
    },
  },

  compaction: {
    isInBucket: true,
    // The bucket may still have the removed records, which a restored broker compacts again.
    find: async (log) =>
      await expect.poll(() => valuesOf(log, "prices")).toEqual(["a2", "b2", null]),
    async use(log) {
      await log.producer().send({ topic: "prices", key: "a", value: "a3" });
      await expect.poll(() => valuesOf(log, "prices")).toEqual(["b2", null, "a3"]);
    },
  },

  users: {
    isInBucket: true,
    async find(log, { token }, brokers) {
      for (const auth of [{ user: "shop", password: PASSWORD }, { token }]) {
        await using shop = clientOf(brokers, { auth });
        expect(await shop.access().describeUser()).toMatchObject({
          name: "shop",
          grants: [{ right: "read", resource: "topic", pattern: "orders*" }],
          quota: { requests: 1_000 },
        });
      }
    },
  },

  archive: {
    isInBucket: true,
    async find(log) {
      const verified = await log.admin().verifyArchive("history", { deep: true });
      expect(verified).toMatchObject({ isIntact: true, unchecked: [] });
    },
    async use(log) {
      await log.producer().send({ topic: "history", value: "new" });
      const uploaded = async () => (await log.admin().describeTopicArchive("history"))[0].endOffset;
      await expect.poll(uploaded).toBe(25n);
    },
  },

  keyIndex: {
    isInBucket: true,
    async find(log) {
      await using carts = log.stream({ topic: "carts" });
      expect(await carts.read("cart-1")).toMatchObject({
        events: ["opened", "paid"],
        revision: 2n,
      });
      expect((await carts.read("key-1")).events).toHaveLength(6);
      const repeated = await carts.append("cart-1", ["opened"], { id: "event-1" });
      expect(repeated).toMatchObject({ duplicate: true });
      await expect(carts.append("cart-2", ["opened"], { expected: "none" })).rejects.toMatchObject({
        code: "WRONG_EXPECTED_REVISION",
      });
    },
    use: (log) => log.stream({ topic: "carts" }).append("cart-1", ["sent"], { expected: 2n }),
  },

  messageIds: {
    isInBucket: true,
    async find(log) {
      const again = await log
        .producer()
        .send({ topic: "payments", value: "paid", id: "payment-1" });
      expect(again).toMatchObject({ offset: 0n, duplicate: true });
    },
  },

  queues: {
    async find(log) {
      const queue = log.queue({ name: "mail" });
      expect(await queue.settings()).toMatchObject({ attempts: 7, isPaused: true });
      const jobs = await queue.peek();
      expect(Object.fromEntries(jobs.map((job) => [job.record?.text(), job]))).toMatchObject({
        dead: { state: "dead", error: { message: "no such address" } },
        retrying: { state: "retrying", failedCount: 1, error: { message: "mailbox full" } },
        locked: { state: "locked", failedCount: 0 },
        delayed: { state: "delayed" },
        waiting: { state: "waiting" },
        urgent: { state: "waiting", priority: 9 },
      });
      expect(jobs).toHaveLength(6);
    },
    async use(log) {
      await using queue = log.queue({ name: "mail" });
      expect(await queue.revive({ max: 10 })).toMatchObject({ count: 1 });
      await queue.resume();
      const handled: unknown[] = [];
      await queue.work({ handler: (job) => void handled.push(job.text()) });
      await expect.poll(() => new Set(handled)).toEqual(new Set(["dead", "urgent", "waiting"]));
    },
  },

  transactions: {
    async find(log) {
      expect(await log.admin().listTransactions()).toMatchObject([{ transactionalId: "clerk" }]);
      expect(await valuesOf(log, "ledger", { to: "stable" })).toEqual(["committed"]);
    },
    async use(log) {
      // The id's next producer aborts the open transaction.
      await using producer = log.producer({ transactionalId: "clerk" });
      await producer.transaction((tx) => tx.send({ topic: "ledger", value: "next" }));
      expect(await valuesOf(log, "ledger")).toEqual(["committed", "next"]);
    },
  },

  schedules: {
    isInBucket: true,
    async find(log) {
      expect(await log.queue({ name: "ticks" }).schedules()).toMatchObject([
        { name: "often", everyMs: 1_000 },
        { name: "yearly", cron: "0 9 1 7 *", timeZone: "Europe/Berlin", runCount: 0 },
      ]);
    },
    use: (log) => expectRuns(log, "ticks", ["often"]),
  },

  lenientSchedules: { use: (log) => expectRuns(log, "lenient", ["pattern", "zone"]) },

  jobResults: {
    async find(log, jobs) {
      const queue = log.queue({ name: "reports" });
      const ended = await Promise.all(jobs.map((job) => queue.wait(job)));
      expect(ended.map(({ outcome }) => outcome)).toEqual(["done", "dead", "cancelled"]);
      expect(await queue.result(jobs[0])).toEqual({ pages: 3 });
      expect(await queue.history()).toMatchObject([{ result: { pages: 3 } }]);
    },
  },

  streamSnapshots: {
    async find(log) {
      const countFolds = async () => {
        // A snapshot knows its fold by the source text, which a spy and the compiler would change.
        const initial = Object.assign(() => 0, { toString: () => "() => 0" });
        const fold = vi.fn((sum, cents) => sum + cents);
        fold.toString = () => "(sum, cents) => sum + cents";
        const snapshots = { topic: "snapshots" };
        await using accounts = log.stream({ topic: "bank", initial, fold, snapshots });
        expect(await accounts.load("ann")).toMatchObject({ state: 295, count: 3 });
        return fold.mock.calls.length;
      };
      // On a busy machine, a load folds all events rather than wait for its snapshot.
      await expect.poll(countFolds).toBe(1);
    },
  },

  cursors: {
    async find(log, cursor) {
      expect(await valuesOf(log, "news", { from: { cursor } })).toEqual(["k unread"]);
    },
  },

  erasure: {
    async find(log) {
      const people = log.stream({ topic: "people" });
      expect((await people.read("ann")).events).toEqual([]);
      expect((await people.read("bob")).events).toEqual(["secret of bob"]);
    },
    async use(log) {
      const erased = await log.stream({ topic: "people" }).delete("bob", { erase: true });
      await expect
        .poll(() => log.admin().describeErasure(erased))
        .toMatchObject({ isErased: true });
    },
  },

  positions: {
    async use(log, positions) {
      const applied: unknown[] = [];
      const projection = await log.project({
        group: "totals",
        topics: ["sales"],
        store: offsetStoreOn(structuredClone(positions)),
        apply: (records) => void applied.push(...records.map((record) => record.text())),
      });
      await expect.poll(() => applied).toEqual(["new"]);
      await projection.close();
    },
  },

  timeOrder: {
    async find(log, { cursor, rest }) {
      const values = await valuesOf(log, "moves", { orderBy: "time", from: { cursor } });
      expect(values.map(Number)).toEqual(rest);
    },
  },

  compressedSegments: {
    isInBucket: true,
    async find(log) {
      expect((await log.stream({ topic: "compressed" }).read("key-1")).events).toHaveLength(6);
    },
  },

  keyedIds: {
    isInBucket: true,
    async find(log) {
      const again = await log.producer().send({ topic: "usage", key: "bob", value: 1, id: "1" });
      expect(again).toMatchObject({ offset: 1n, duplicate: true });
    },
    async use(log) {
      const other = await log.producer().send({ topic: "usage", key: "cem", value: 1, id: "1" });
      expect(other.offset).toBe(2n);
    },
  },

  deletedTopics: {
    async find(log) {
      const deleted = await log.admin().listDeletedTopics();
      expect(deleted.map(({ name }) => name)).toEqual(["deleted", "restorable"]);
    },
    async use(log) {
      await log.admin().undeleteTopic({ name: "restorable" });
      expect(await valuesOf(log, "restorable")).toEqual(["a", "b"]);
      expect(await log.admin().groupLag("restorers")).toMatchObject([{ committed: 1n }]);
    },
  },

  defaultBackups: {
    isInBucket: true,
    async find(log) {
      const archives = await log.admin().describeTopicArchive("backed-up");
      expect(archives).toMatchObject([{ endOffset: 2n, isWhole: true }]);
    },
  },

  states: {
    async use(log) {
      const { consumer, running } = countWords(log);
      const counted = expect.poll(() => valuesOf(log, "counts")).toEqual(["1", "1", "2", "3"]);
      await Promise.race([counted, running]);
      await consumer.close();
    },
  },

  timeCursors: {
    async find(log, { cursor, to }) {
      expect(await valuesOf(log, "readings", { from: { cursor }, to })).toEqual(["3", "4"]);
    },
  },

  deletedTimes: {
    async find(log, timestamp) {
      const from = (timeMs: number) => valuesOf(log, "emptied", { from: { timestamp: timeMs } });
      await expect(from(timestamp)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
      expect(await from(timestamp + 86_400_000)).toEqual([]);
    },
  },

  acceptedStarts: {
    async find(log) {
      expect((await log.stream({ topic: "parcels" }).read("parcel")).events).toEqual(["left"]);
    },
  },

  erasedResults: { find: (log, jobs) => expectErasedResult(log, "letters", jobs) },

  importedJobs: {
    async find(log) {
      const jobs = await log.queue({ name: "moved" }).peek();
      expect(jobs.map((job) => job.record?.text())).toEqual(["open", "new"]);
    },
  },
};

/** Runs a step of each of a fixture's features. The test fails with each feature that fails. */
async function forFeatures(
  { features }: Fixture,
  brokers: string[],
  stepOf: (check: FeatureCheck) => Step | undefined,
): Promise<void> {
  await using log = clientOf(brokers);
  await Promise.all(
    Object.entries(features).map(async ([name, kept]) => {
      const step = stepOf(FEATURE_CHECKS[name]);
      await step?.(log, kept, brokers).catch((error) => expect.soft(error, name).toBeUndefined());
    }),
  );
}

/** Compares the records of these topics with what they should be. */
export async function expectTopics(brokers: string[], topics: Fixture["topics"]): Promise<void> {
  expect(await readTopics(brokers, topics)).toEqual(topics);
}

/** The present contents of these topics. */
export async function readTopics(brokers: string[], topics: Fixture["topics"]) {
  await using log = clientOf(brokers);
  const read = async ([name, topic]) => [name, { ...topic, ...(await contentsOf(log, name)) }];
  return Object.fromEntries(await Promise.all(Object.entries(topics).map(read)));
}

/** Compares a cluster with everything in its fixture. */
export async function expectWhole(fixture: Fixture, brokers: string[]): Promise<void> {
  await expectTopics(brokers, fixture.topics);
  await forFeatures(fixture, brokers, ({ find }) => find);
}

/** Compares a restored cluster with everything in its fixture's bucket. */
export async function expectRestored(fixture: Fixture, brokers: string[]): Promise<void> {
  const archived = Object.entries(fixture.topics).filter(([, { isArchived }]) => isArchived);
  await forFeatures(fixture, brokers, ({ find, isInBucket }) => (isInBucket ? find : undefined));
  await expectTopics(brokers, Object.fromEntries(archived));
}

/** Appends to a topic behind its stored records. */
export async function expectAppend(brokers: string[], topic: string): Promise<void> {
  await using log = clientOf(brokers);
  const before = [...(await replayAll(log, topic)).values()];
  const { offset } = await log.producer().send({ topic, value: "appended" });
  expect(Number(offset)).toBe(before.length);
  expect([...(await replayAll(log, topic)).values()]).toEqual([...before, "appended"]);
}

/** Goes on working with every feature of a fixture. */
export async function writeOn(fixture: Fixture, brokers: string[]): Promise<void> {
  await forFeatures(fixture, brokers, ({ use }) => use);
  await expectAppend(brokers, "segments");
}
