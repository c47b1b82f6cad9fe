// The archive repairs a compressed block that has internal entries, of which it has no copy.
import { decodeUtf8, encodeUtf8, present } from "@stratalog/base";
import { BatchBuilder, decodeBatch, ERASE_HEADER } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { expect, test } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { ARCHIVE_SETTING, ARCHIVED, COMPRESSED } from "../kit/simulation/runner/world.ts";
import { agedCluster, warningsOf } from "./aged-cluster.ts";

type Cluster = Awaited<ReturnType<typeof agedCluster>>;

const CONFIG = {
  ...ARCHIVED,
  ...COMPRESSED,
  "index.keys": "true",
  "segment.bytes": "20000",
  "segment.ms": "86400000",
};
const KEY = "entity";
const EARLY = ["done 1", "done 2", "waiting"];
const LATE = Array.from({ length: 12 }, (_, at) => `late ${at}`.padEnd(2_000));
const VALUES = [...EARLY, "committed", ...LATE];
/** Positions in the file of the first block's parts. */
const PARTS = { header: 64 + 9, notes: 64 + 36 + 20, batches: -100 };

function archivedCluster(founders: number, options: { config?: object } = {}) {
  return agedCluster({
    ...options,
    founders,
    config: { ...CONFIG, ...options.config },
    values: [],
    settingsOf: () => [ARCHIVE_SETTING, "log.cleaner.backoff.ms=300"],
    keepsSmallSegments: true,
  });
}

const send = (cluster: Cluster, values: readonly string[], key = KEY) =>
  cluster.update(values.map((value) => [key, value]));

/** Closes the first segment, and waits until it is compressed and all records are archived. */
async function finishHistory(cluster: Cluster): Promise<void> {
  await cluster.pass(3_000);
  await send(cluster, LATE);
  await cluster.reach(() =>
    [...cluster.replicas.values()].flatMap(({ id, log, hosted }) => {
      const isArchived = hosted.archive?.status?.endOffset === log.nextOffset;
      return isArchived && log.segments()[0]?.storedBytes ? [] : `broker ${id} is not ready`;
    }),
  );
  await cluster.age();
}

/** A log whose first block has the commands of uploads, and no other feature's. */
async function simpleHistory(...options: Parameters<typeof archivedCluster>): Promise<Cluster> {
  const cluster = await archivedCluster(...options);
  await send(cluster, [...EARLY, "committed"]);
  await finishHistory(cluster);
  return cluster;
}

async function leaderServices(cluster: Cluster) {
  await cluster.leader(0);
  return present(cluster.machine(present(cluster.leaderId(0), "a leader")).services, "services");
}

function valuesOf(batches: readonly Uint8Array[]): readonly string[] {
  const records = batches.flatMap((batch) => [...decodeBatch(batch)]);
  return records.map(({ value }) => decodeUtf8(value ?? new Uint8Array()));
}

async function takeJobs(cluster: Cluster, maxJobs: number) {
  const { work } = await leaderServices(cluster);
  const queue = work.resolve({ name: "mail" }, ANONYMOUS);
  const request = { sources: [{ queue }], worker: "ann", maxJobs, maxBytes: 1e6, maxWaitMs: 2_000 };
  const { taken } = await cluster.settled(work.take({ ...request, ...CALL }, ANONYMOUS));
  return valuesOf(taken.flatMap(({ batches }) => batches));
}

async function transact(cluster: Cluster, outcome: "aborted" | "committed"): Promise<void> {
  const transactionalId = outcome;
  const id = await cluster.settled(
    cluster.services.transactions.findCoordinator(transactionalId, CALL),
  );
  const { transactions } = present(cluster.machine(id).services, "services");
  const writer = await cluster.settled(
    transactions.init({ transactionalId, timeoutMs: 600_000 }, CALL),
  );
  const partitions = [{ topic: "orders", partitions: [0] }];
  await cluster.settled(transactions.add({ ...writer, partitions, groupIds: [] }, CALL));
  const producer = { producerId: writer.producerId, producerEpoch: writer.epoch };
  for (let baseSequence = 0; baseSequence < (outcome === "aborted" ? 2 : 1); baseSequence++) {
    const builder = new BatchBuilder({ ...producer, baseSequence, isTransactional: true });
    builder.append({ key: encodeUtf8(KEY), value: encodeUtf8(outcome), timestampMs: 1 });
    const batch = builder.build();
    await cluster.retried(0, (one) => one.produce({ batch, acks: "all", timeoutMs: 5_000 }));
  }
  await cluster.settled(transactions.end({ ...writer, outcome }, CALL));
}

/** Damages the first block, which is the whole first segment. */
function damage(cluster: Cluster, ids: Iterable<number>, position = PARTS.notes): void {
  for (const id of ids) {
    const replica = cluster.replica(id);
    const path = cluster.pathOf(replica, present(replica.log.segments()[0], "a segment"));
    const { fileSystem } = cluster.diskOf(id);
    const file = present(fileSystem.files().get(path), path);
    const at = position < 0 ? file.length + position : position;
    fileSystem.damage(path, at, Uint8Array.of(file[at] ^ 1));
    expect(cluster.isIntact(id)).toBe(false);
  }
}

async function repairAll(cluster: Cluster): Promise<void> {
  await cluster.scrubAll();
  await cluster.repaired(...cluster.replicas.keys());
}

async function eventsOf(cluster: Cluster, key = KEY): Promise<readonly string[]> {
  await cluster.pass(2_000);
  const { streams } = await leaderServices(cluster);
  const limits = { direction: "forwards", maxRecords: 1_000, maxBytes: 1e6 } as const;
  const request = { topic: "orders", key: encodeUtf8(key), ...limits };
  return valuesOf((await cluster.settled(streams.read(request, ANONYMOUS))).batches);
}

async function moveTo(cluster: Cluster, brokers: number[]): Promise<void> {
  const move = { topic: "orders", partition: 0, brokers, isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.reach(() => {
    const isMoved = cluster.brokersOf("orders/0").join() === brokers.join();
    return isMoved && cluster.leaderId(0) === brokers[0] ? [] : ["the move has not ended"];
  });
}

const firstEntries = (cluster: Cluster, id: number) =>
  cluster
    .frames(id)
    .slice(0, 20)
    .map(({ frame: { kind, index, term, baseOffset } }) => ({ kind, index, term, baseOffset }));

test.for(Object.entries(PARTS))("a block is repaired after damage to its %s", async ([, at]) => {
  using cluster = await simpleHistory(1);
  damage(cluster, [1], at);
  await repairAll(cluster);
  expect(cluster.replica(1).log.segments()[0]?.storedBytes).toBeDefined();
  await cluster.crashAndRestart();
  expect(await eventsOf(cluster)).toEqual(VALUES);
  expect([await warningsOf(cluster), cluster.losses]).toEqual(["", []]);
});

test("a repair keeps the effect of jobs, transactions, elections and moves, also on a new replica", async () => {
  using cluster = await archivedCluster(3);
  await cluster.start(4);
  const queue = { name: "mail", topic: "orders", lockMs: 3_600_000 };
  await cluster.settled(cluster.services.queues.create(queue, CALL));
  await send(cluster, EARLY);
  expect(await takeJobs(cluster, 2)).toEqual(EARLY.slice(0, 2));
  await transact(cluster, "aborted");
  await moveTo(cluster, [4, 2, 3]);
  await transact(cluster, "committed");
  await finishHistory(cluster);
  const before = cluster.frames(4).filter(({ segment }) => segment.baseIndex === 1);
  expect(new Set(before.map(({ frame }) => frame.kind))).toEqual(
    new Set(["noop", "command", "data", "config"]),
  );

  damage(cluster, [2, 3, 4]);
  await repairAll(cluster);
  for (const id of [2, 3]) expect(firstEntries(cluster, id)).toEqual(firstEntries(cluster, 4));
  await cluster.crashAndRestart();
  expect(await eventsOf(cluster)).toEqual(VALUES);

  await moveTo(cluster, [1, 2, 3]);
  expect(await eventsOf(cluster)).toEqual(VALUES);
  expect(await cluster.read(0)).toEqual(VALUES);
  expect(await takeJobs(cluster, 100)).toEqual(VALUES.slice(2));
  expect([await warningsOf(cluster), cluster.losses]).toEqual(["", []]);
});

test("a follower that missed the lost entries is replaced, and does not pass them", async () => {
  using cluster = await archivedCluster(3);
  const lagging = (present(cluster.leaderId(0), "a leader") % 3) + 1;
  const others = [1, 2, 3].filter((id) => id !== lagging);
  await cluster.settled(
    cluster.services.queues.create({ name: "mail", topic: "orders", lockMs: 3_600_000 }, CALL),
  );
  await send(cluster, [...EARLY, "committed"]);
  cluster.crash(lagging);
  await takeJobs(cluster, 2);
  await finishHistory(cluster);
  damage(cluster, others);
  await cluster.scrubAll();
  expect(await warningsOf(cluster)).toContain(`the repair waits for broker ${lagging}`);

  await cluster.start(lagging);
  await cluster.until(() => cluster.countLines("orders/0 aside") > 0, 120_000);
  expect(cluster.losses).toEqual([expect.stringContaining("was lost to damage")]);
  await cluster.pass(10_000);
  await moveTo(cluster, [lagging, ...others]);
  expect(await takeJobs(cluster, 100)).toEqual(VALUES.slice(2));
  expect(await eventsOf(cluster)).toEqual(VALUES);
});

test("no entry is given up while a broker that has it is down", async () => {
  using cluster = await simpleHistory(3);
  const original = firstEntries(cluster, 1);
  cluster.crash(3);
  damage(cluster, [1, 2]);
  await cluster.scrubAll();
  await cluster.pass(20_000);
  await cluster.start(3);
  await cluster.repaired(1, 2);
  for (const id of [1, 2]) expect(firstEntries(cluster, id)).toEqual(original);
});

test("a replica that has lost its stored state does not rebuild it without the lost entries", async () => {
  using cluster = await simpleHistory(1);
  damage(cluster, [1]);
  await repairAll(cluster);
  await cluster.age();
  const key = `partition/${cluster.replica(1).log.descriptor.group}`;
  cluster.crash(1);
  await cluster.settled(
    cluster.diskOf(1).keyValue.write([{ type: "delete", key }], { sync: true }),
  );
  cluster.launch(1);
  await cluster.pass(10_000);
  expect(cluster.losses).toEqual([expect.stringContaining("was lost to damage")]);
});

test("a block is repaired although its first records are deleted", async () => {
  using cluster = await simpleHistory(1, { config: { "accepted.start.offsets": "0:2" } });
  await cluster.retried(0, (leader) => leader.deleteRecords({ before: 2, timeoutMs: 5_000 }));
  await cluster.age();
  damage(cluster, [1]);
  await repairAll(cluster);
  expect(await eventsOf(cluster)).toEqual(VALUES.slice(2));
});

test.for(["has erased them too", "still has them"])(
  "erased records do not stay after a repair from an archive that %s",
  async (state) => {
    using cluster = await archivedCluster(1, { config: { "erasure.ms": "5000" } });
    await send(cluster, ["secret 1", "secret 2"], "forgotten");
    await send(cluster, [...EARLY, "committed"]);
    await finishHistory(cluster);
    const { log, hosted } = cluster.replica(1);
    const archive = present(hosted.archive, "an archive");
    const read = archive.read.bind(archive);
    const first = await cluster.settled(read({ fromOffset: 0, endOffset: 2, maxBytes: 1e6 }));
    const mark = new BatchBuilder();
    const headers = [{ key: ERASE_HEADER, value: null }];
    mark.append({ key: encodeUtf8("forgotten"), value: null, headers, timestampMs: 1 });
    const request = { batch: mark.build(), acks: "all", timeoutMs: 5_000 } as const;
    await cluster.retried(0, (leader) => leader.produce(request));
    await cluster.pass(30_000);
    const stored = () =>
      valuesOf(
        cluster.frames(1).flatMap(({ frame }) => (frame.kind === "data" ? frame.payload : [])),
      );
    expect(stored()).toEqual([...VALUES, ""]);
    if (state === "still has them") {
      archive.read = (range) => (range.fromOffset === 0 ? Promise.resolve(first) : read(range));
    }
    await cluster.age();
    damage(cluster, [1]);
    await repairAll(cluster);
    expect(await eventsOf(cluster, "forgotten")).not.toContain("secret 1");
    await cluster.until(() => log.erasedOffset === log.nextOffset);
    expect(stored()).toEqual([...VALUES, ""]);
    expect(await eventsOf(cluster)).toEqual(VALUES);
  },
);

test("records that are not archived yet do not become a gap", async () => {
  using cluster = await archivedCluster(1);
  await send(cluster, EARLY);
  await cluster.pass(3_000);
  await cluster.alter({ "remote.log.copy.disable": "true" });
  await send(cluster, LATE);
  await cluster.until(() => cluster.replica(1).log.segments()[0]?.storedBytes !== undefined);
  await cluster.age();
  damage(cluster, [1]);
  await cluster.scrubAll();
  expect(await warningsOf(cluster)).toContain("the archive does not have offset 3");
});
