// Loops that commit their offsets in their own transactions: no record is skipped or doubled.
import { AsyncLocalStorage } from "node:async_hooks";
import { CodedError, silentLogger } from "@stratalog/base";
import type { ConsumedRecord, Consumer, Stratalog, Transaction } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import {
  leaveOpen,
  timedClient,
  until,
  valuesOf,
  watchedClient,
} from "../../../packages/testing/src/testing/transaction-rig.ts";

const MOVED = { code: "TRANSACTION_ABORTED", cause: { code: "FENCED_MEMBER_EPOCH" } };

let cluster: TestCluster;
let log: Stratalog;
let lineCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** An input topic with the numbers from 0 in turn in its partitions, an output topic and a group. */
async function newLine(count: number, partitions = 1) {
  const [input, output] = [`in-${++lineCount}`, `out-${lineCount}`];
  await log.admin().createTopic({ name: input, partitions });
  await log.admin().createTopic({ name: output, partitions: 1 });
  const producer = log.producer();
  const records = Array.from({ length: count }, (_, n) => ({
    partition: n % partitions,
    value: n,
  }));
  await producer.sendBatch({ topic: input, records });
  return {
    input,
    output,
    producer,
    reading: { group: input, topics: [input], commit: "manual", fromBeginning: true } as const,
    copy: (tx: Transaction, { value }: ConsumedRecord) => tx.send({ topic: output, value }),
    outputs: async () => (await valuesOf(log, output)).map(Number).toSorted((a, b) => a - b),
    committed: async () => (await log.admin().groupLag(input))[0]?.committed,
  };
}

async function firstBatch(consumer: Consumer) {
  const batches = consumer.batches();
  onTestFinished(async () => {
    await batches.return();
  });
  const { value } = await batches.next();
  return value ?? expect.unreachable();
}

describe("a transaction that reads a batch", () => {
  it.each([
    ["at once, and failed in the middle", false, 2],
    ["at once, and failed at the end", false, 5],
    ["after an await, and failed in the middle", true, 2],
    ["after an await, and failed after commitOffsets", true, 5],
  ])("gets it again when it read %s", async (_name, isLate, failAt) => {
    const line = await newLine(5);
    const consumer = log.consumer(line.reading);
    const batch = await firstBatch(consumer);
    const run = (fails: boolean) =>
      line.producer.transaction(async (tx) => {
        if (isLate) await Promise.resolve();
        for (const record of batch) {
          await line.copy(tx, record);
          if (fails && record.position === failAt) throw new Error("failed");
        }
        await tx.commitOffsets(consumer);
        if (fails) throw new Error("failed");
      });
    await expect(run(true)).rejects.toThrow("failed");
    await expect(run(true)).rejects.toThrow("failed");
    await run(false);
    expect([await line.outputs(), await line.committed()]).toEqual([[0, 1, 2, 3, 4], 5n]);
  });

  it.each(["no transaction", "another transaction"])(
    "is aborted once, and loses nothing, when a pool ran its reads in the context of %s",
    async (place) => {
      const line = await newLine(5);
      const consumer = log.consumer(line.reading);
      const batch = await firstBatch(consumer);
      const contexts = Promise.withResolvers<ReturnType<typeof AsyncLocalStorage.snapshot>>();
      const done = Promise.withResolvers<void>();
      const lendContext = () => {
        contexts.resolve(AsyncLocalStorage.snapshot());
        return done.promise;
      };
      const lending =
        place === "no transaction" ? lendContext() : log.producer().transaction(lendContext);
      const inPool = await contexts.promise;
      const run = (fails: boolean) =>
        line.producer.transaction(async (tx) => {
          await inPool(async () => {
            for (const record of batch) {
              await line.copy(tx, record);
              if (fails) throw new Error("failed");
            }
          });
          await tx.commitOffsets(consumer);
        });
      await expect(run(true)).rejects.toThrow("failed");
      await expect(run(false)).rejects.toThrow("read the batch before the transaction");
      await run(false);
      done.resolve();
      await lending;
      expect([await line.outputs(), await line.committed()]).toEqual([[0, 1, 2, 3, 4], 5n]);
    },
  );

  it("keeps the parts that committed, and loses none to a function that still runs", async () => {
    const line = await newLine(6);
    const consumer = log.consumer(line.reading);
    const batch = await firstBatch(consumer);
    const copyThree = async (tx: Transaction) => {
      const [a, b, c] = batch;
      for (const record of [a, b, c]) await line.copy(tx, record!);
      await tx.commitOffsets(consumer);
    };
    await line.producer.transaction(copyThree);
    const stop = new AbortController();
    let zombie: Iterator<ConsumedRecord> | undefined;
    const hang = () => {
      zombie = batch[Symbol.iterator]();
      zombie.next();
      stop.abort();
      return Promise.withResolvers().promise;
    };
    await expect(line.producer.transaction(hang, { signal: stop.signal })).rejects.toThrow(
      "aborted",
    );
    await line.producer.transaction(async (tx) => {
      for (const record of batch) {
        zombie?.next();
        await line.copy(tx, record);
      }
      await tx.commitOffsets(consumer);
    });
    expect([await line.outputs(), await line.committed()]).toEqual([[0, 1, 2, 3, 4, 5], 6n]);
  });

  it("does not commit past the records that a pause has kept back", async () => {
    const line = await newLine(5);
    const consumer = log.consumer(line.reading);
    const batch = await firstBatch(consumer);
    const run = () =>
      line.producer.transaction(async (tx) => {
        void tx.commitOffsets(consumer);
        for (const record of batch) {
          await line.copy(tx, record);
          if (record.position === 1) consumer.pause();
        }
      });
    await expect(run()).rejects.toThrow("the batch ended early at offset 2");
    await run();
    expect([await line.outputs(), await line.committed()]).toEqual([[0, 1], 2n]);
  });

  it.each([true, false])(
    "after an unknown outcome (commit: %s) is stored once",
    async (arrives) => {
      const line = await newLine(3);
      await using client = await timedClient(cluster);
      const [consumer, producer] = [client.log.consumer(line.reading), client.log.producer()];
      const batch = await firstBatch(consumer);
      const run = () =>
        producer.transaction(async (tx) => {
          for (const record of batch) await line.copy(tx, record);
          await tx.commitOffsets(consumer);
        });
      client.intercept = async (method, pass) => {
        if (method !== "endTransaction") return await pass();
        if (arrives) await pass();
        await client.passRequestTimeout();
        throw new CodedError("OUTCOME_UNKNOWN", "planted");
      };
      await expect(run()).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
      client.intercept = undefined;
      const details = await run().catch((error: CodedError) => error.details);
      expect(details).toEqual(arrives ? { alreadyCommitted: true } : undefined);
      expect([await line.outputs(), await line.committed()]).toEqual([[0, 1, 2], 3n]);
    },
  );
});

describe("a loop that gathers records", () => {
  /** Gathers six records. A visitor then takes one partition, commits some records and leaves. */
  async function afterVisit(
    visitCount: number,
    onRevoked?: (partition: number, flush: () => Promise<void>, drop: () => void) => unknown,
  ) {
    const line = await newLine(6, 2);
    const gatherer = log.consumer(line.reading);
    let gathered: ConsumedRecord[] = [];
    const flush = async (areNamed = true) => {
      const ends = new Map(gathered.map(({ partition, offset }) => [partition, offset + 1n]));
      const offsets = [...ends].map(([partition, offset]) => ({
        topic: line.input,
        partition,
        offset,
      }));
      await line.producer.transaction(async (tx) => {
        for (const record of gathered) void line.copy(tx, record);
        await tx.commitOffsets(gatherer, areNamed ? offsets : undefined);
      });
      gathered = [];
    };
    if (onRevoked !== undefined) {
      gatherer.on("revoked", async ([moved]) => {
        const drop = () =>
          void (gathered = gathered.filter((each) => each.partition !== moved?.partition));
        await onRevoked(moved!.partition, flush, drop);
      });
    }
    let inBody: (() => Promise<void>) | undefined;
    void (async () => {
      for await (const record of gatherer) {
        gathered.push(record);
        await inBody?.();
      }
    })();
    const flushInLoop = async () => {
      const outcome = Promise.withResolvers<void>();
      inBody = () =>
        flush(false).then(
          () => outcome.resolve(),
          (error) => outcome.reject(error),
        );
      await line.producer.send({ topic: line.input, value: "6" });
      await outcome.promise;
    };
    await until(() => expect(gathered).toHaveLength(6));
    const visitor = log.consumer(line.reading);
    const records = visitor[Symbol.asyncIterator]();
    let next = records.next();
    await until(() => expect(visitor.assignment).toHaveLength(1));
    for (let count = 0; count < visitCount; count++) {
      const { value } = await next;
      await line.producer.transaction((tx) =>
        Promise.all([line.copy(tx, value), tx.commitOffsets(visitor)]),
      );
      next = records.next();
    }
    await records.return();
    await visitor.close();
    await until(() => expect(gatherer.positions.map(({ offset }) => offset)).toEqual([3n, 3n]));
    return { ...line, flush, flushInLoop, [Symbol.asyncDispose]: () => gatherer.close() };
  }

  it.each([0, 1, 3])("is aborted when a partition was away for %i commits", async (count) => {
    await using line = await afterVisit(count);
    await expect(line.flush(false)).rejects.toMatchObject(MOVED);
    await expect(line.flush()).rejects.toMatchObject(MOVED);
    await expect(line.flush()).rejects.toMatchObject(MOVED);
    expect(await line.outputs()).toHaveLength(count);
  });

  it("is aborted when it commits all that it has read, inside an iteration", async () => {
    await using line = await afterVisit(1);
    await expect(line.flushInLoop()).rejects.toMatchObject(MOVED);
    expect(await line.outputs()).toHaveLength(1);
  });

  it("is aborted when its listener has kept records that another member committed", async () => {
    await using line = await afterVisit(3, () => {});
    await expect(line.flush()).rejects.toMatchObject(MOVED);
  });

  it("goes on when its listener drops the records of a revoked partition", async () => {
    await using line = await afterVisit(1, (_partition, _flush, drop) => drop());
    await line.flush();
    expect(await line.outputs()).toEqual([0, 1, 2, 3, 4, 5]);
  });

  it("can commit them in its listener", async () => {
    await using line = await afterVisit(0, (_partition, flush) => flush());
    expect(await line.outputs()).toEqual([0, 1, 2, 3, 4, 5]);
  });
});

describe("a consumer with manual commits", () => {
  it("that begins at the end keeps its start when its first transaction fails", async () => {
    const line = await newLine(2);
    const reading = { ...line.reading, fromBeginning: false };
    const before = log.consumer(reading);
    const records = before[Symbol.asyncIterator]();
    const first = records.next();
    await until(() => expect(before.assignment).toHaveLength(1));
    await line.producer.send({ topic: line.input, value: "new" });
    expect((await first).value.text()).toBe("new");
    expect(await line.committed()).toBe(2n);
    const failing = line.producer.transaction(async (tx) => {
      await tx.commitOffsets(before);
      throw new Error("the database is down");
    });
    await expect(failing).rejects.toThrow("the database is down");
    await records.return();
    await before.close();
    expect(await line.committed()).toBe(2n);
  });

  it("has no lag behind aborted records, but passes no record that it has not committed", async () => {
    const line = await newLine(1);
    const { input: topic, producer } = line;
    await (await leaveOpen(producer, { topic, value: "aborted" })).abort();
    await using client = await watchedClient(cluster);
    const consumer = client.log.consumer({ ...line.reading, commitIntervalMs: 10 });
    const records = consumer[Symbol.asyncIterator]();
    await records.next();
    void records.next();
    await until(() => expect(consumer.positions).toMatchObject([{ offset: 2n }]));
    await producer.transaction((tx) => tx.send({ topic: line.output, value: "time passes" }));
    expect(await line.committed()).toBe(0n);
    const offsets = [{ topic, partition: 0, offset: 1n, metadata: "kept" }];
    await producer.transaction((tx) => tx.commitOffsets(consumer, offsets));
    await until(async () => expect(await line.committed()).toBe(2n));
    expect((await log.admin().describeGroup(topic)).offsets).toMatchObject([{ metadata: "kept" }]);
  });

  it("is refused by a transaction of another cluster", async () => {
    const line = await newLine(1);
    await using other = await startTestCluster();
    await using foreign = other.connect();
    const consumer = log.consumer(line.reading);
    await firstBatch(consumer);
    await expect(
      foreign.producer().transaction((tx) => void tx.commitOffsets(consumer)),
    ).rejects.toMatchObject({ cause: { code: "CLUSTER_ID_MISMATCH" } });
    // Only the place where the group began is stored.
    expect(await line.committed()).toBe(0n);
  });

  it("says so when an open transaction holds its group's offsets", async () => {
    const line = await newLine(1);
    await using stuck = await watchedClient(cluster, { requestTimeoutMs: 60_000 });
    const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    stuck.intercept = async (method, pass) => {
      if (method !== "endTransaction") return await pass();
      arrived.resolve();
      await released.promise;
      return await pass();
    };
    const member = { ...line.reading, instanceId: "only" };
    const consumer = stuck.log.consumer(member);
    await firstBatch(consumer);
    const producer = stuck.log.producer({ transactionTimeoutMs: 600_000 });
    const ending = producer.transaction((tx) => tx.commitOffsets(consumer));
    await arrived.promise;
    await using successor = await watchedClient(cluster);
    void successor.log.consumer(member).run({ handler() {} });
    await until(async () => {
      await cluster.advance(5_000);
      expect(successor.logged.join()).toMatch(
        /an open transaction holds offsets.*strata transaction list/,
      );
    });
    released.resolve();
    await ending;
  });
});
