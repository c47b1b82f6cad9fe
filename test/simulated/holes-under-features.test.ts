// Features that read the log themselves get through a hole whose repair takes a while.
import { CodedError, decodeUtf8, encodeUtf8, present } from "@stratalog/base";
import { FileSystemError } from "@stratalog/log-store";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { expect, test } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import type { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";
import { agedCluster, AGED_VALUES as VALUES } from "./aged-cluster.ts";

const OUTAGE_MS = 8_000;
const KEY = { topic: "orders", key: encodeUtf8("entity") };
const WHOLE = { ...KEY, direction: "forwards", maxRecords: 1_000, maxBytes: 1e6 } as const;

/**
 * Damages a neighbouring record on each replica, from an offset on. No replica can store its repair
 * for a while, so a change of the leader does not help.
 */
async function damageForAWhile(cluster: AgingCluster, offset = 7): Promise<void> {
  const endMs = cluster.kernel.monotonicMs() + OUTAGE_MS;
  for (const id of cluster.replicas.keys()) {
    cluster.flip(id, offset + id - 1);
    cluster.diskOf(id).fileSystem.observer = ({ operation, path }) => {
      const isRepair = operation === "write" && /\d-\d+\.seg$/.test(path);
      if (!isRepair || cluster.kernel.monotonicMs() >= endMs) return;
      throw new FileSystemError("ENOSPC", operation, path);
    };
  }
  await cluster.settled(Promise.all([1, 2, 3].map((id) => cluster.scrub(id))));
}

/** Repeats a call at the leader's broker after retriable errors, as a client does. */
async function atLeader<T>(cluster: AgingCluster, call: (services: Services) => Promise<T>) {
  for (let attempt = 0; ; attempt++) {
    await cluster.leader(0);
    const { services } = cluster.machine(present(cluster.leaderId(0), "a leader"));
    try {
      return await cluster.settled(call(present(services, "services")));
    } catch (error) {
      if (!CodedError.is(error) || !error.retriable || attempt > 100) throw error;
      await cluster.pass(500);
    }
  }
}

function valuesOf(batches: readonly Uint8Array[]): readonly string[] {
  const records = batches.flatMap((batch) => [...decodeBatch(batch)]);
  return records.map(({ value }) => decodeUtf8(value ?? new Uint8Array()));
}

async function expectHealed(cluster: AgingCluster): Promise<void> {
  await cluster.repaired(1, 2, 3);
  expect(cluster.losses).toEqual([]);
}

test("a queue hands out each job once, at its first attempt", async () => {
  using cluster = await agedCluster({ values: [] });
  const queue = { name: "mail", topic: "orders", lockMs: 600_000, maxAttempts: 1 };
  await cluster.settled(cluster.services.queues.create(queue, CALL));
  await cluster.produce(0, VALUES);
  await cluster.pass(500);
  await cluster.age();
  await damageForAWhile(cluster);
  const values: string[] = [];
  for (let count = 0; count < 100 && values.length < VALUES.length; count++) {
    const { taken, failures } = await atLeader(cluster, ({ work }) => {
      const sources = [{ queue: work.resolve({ name: "mail" }, ANONYMOUS) }];
      const request = { sources, worker: "ann", maxJobs: 4, maxBytes: 1 << 20, maxWaitMs: 2_000 };
      return work.take({ ...request, ...CALL }, ANONYMOUS);
    });
    values.push(...valuesOf(taken.flatMap(({ batches }) => batches)));
    if (failures.length > 0) await cluster.pass(500);
  }
  expect(values.toSorted()).toEqual(VALUES.toSorted());
  await expectHealed(cluster);
});

test.each(["is there", "is being built"])(
  "a stream has all its events if the key index %s",
  async (state) => {
    const config = { "index.keys": "true" };
    using cluster = await agedCluster({ values: [], ...(state === "is there" && { config }) });
    await cluster.update(VALUES.map((value) => ["entity", value]));
    await cluster.age();
    await damageForAWhile(cluster);
    await cluster.alter(config);
    // The leader may hear of the setting later than the broker that took the call.
    await cluster.pass(200);
    const { batches } = await atLeader(cluster, ({ streams }) => streams.read(WHOLE, ANONYMOUS));
    expect(valuesOf(batches)).toEqual(VALUES);
    await expectHealed(cluster);
  },
);

test("readers get all of a committed transaction, and nothing of an aborted one", async () => {
  using cluster = await agedCluster({ values: [] });
  const transactionalId = "writer";
  const coordinatorId = await cluster.settled(
    cluster.services.transactions.findCoordinator(transactionalId, CALL),
  );
  const { transactions } = present(cluster.machine(coordinatorId).services, "services");
  const writer = await cluster.settled(
    transactions.init({ transactionalId, timeoutMs: 600_000 }, CALL),
  );
  const producer = { producerId: writer.producerId, producerEpoch: writer.epoch };
  for (const [at, outcome] of (["aborted", "committed"] as const).entries()) {
    const request = { ...writer, number: writer.number + at };
    const partitions = [{ topic: "orders", partitions: [0] }];
    await cluster.settled(transactions.add({ ...request, partitions, groupIds: [] }, CALL));
    for (const [count, value] of VALUES.entries()) {
      const baseSequence = at * VALUES.length + count;
      const builder = new BatchBuilder({ ...producer, baseSequence, isTransactional: true });
      builder.append({ key: null, value: encodeUtf8(value), timestampMs: 1 });
      const batch = builder.build();
      await cluster.retried(0, (one) => one.produce({ batch, acks: "all", timeoutMs: 5_000 }));
    }
    if (outcome === "committed") {
      await cluster.age();
      // The holes lie on both sides of the first transaction's end, while the second is open.
      await damageForAWhile(cluster, VALUES.length - 1);
    }
    await cluster.settled(transactions.end({ ...request, outcome }, CALL));
  }
  await cluster.pass(500);
  const values: string[] = [];
  for (let offset = 0; offset < 2 * VALUES.length;) {
    const read = await cluster.retried(0, async (leader) =>
      leader.read({ offset, maxBytes: 2_000 }),
    );
    values.push(...valuesOf(read.batches));
    expect(read.nextOffset).toBeGreaterThan(offset);
    offset = read.nextOffset;
  }
  expect(values).toEqual(VALUES);
  await expectHealed(cluster);
});

test("the archive gets every record", async () => {
  using cluster = await agedCluster({
    settingsOf: () => ["remote.storage.url=file:///archive", "remote.storage.default=false"],
  });
  await damageForAWhile(cluster);
  await cluster.alter({ "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" });
  const archived = () => cluster.leaderNow(0)?.describe().archive?.endOffset;
  await cluster.until(() => archived() === VALUES.length);
  expect(archived()).toBe(VALUES.length);
  await expectHealed(cluster);
  await cluster.alter({ "local.retention.ms": "0" });
  await cluster.reach(() =>
    [...cluster.replicas.values()].flatMap(({ id, log }) =>
      log.logStartOffset > 9 ? [] : `broker ${id} keeps the records`,
    ),
  );
  expect(await cluster.read(0)).toEqual(VALUES);
});
