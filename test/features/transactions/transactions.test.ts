// The SDK's transactions, and what its readers make of them, against real brokers.
import { CodedError } from "@stratalog/base";
import { json, type Stratalog, type Transaction } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import {
  leaveOpen,
  timedClient,
  until,
  valuesOf,
  watchedClient,
} from "../../../packages/testing/src/testing/transaction-rig.ts";

const ABORTED = { code: "TRANSACTION_ABORTED", outcomeUnknown: false };

let cluster: TestCluster;
let log: Stratalog;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newTopic(partitions = 1, config: Record<string, string> = {}): Promise<string> {
  const name = `topic-${++topicCount}`;
  await log.admin().createTopic({ name, partitions, config });
  return name;
}

function lostAnswer(): CodedError {
  return new CodedError("REQUEST_TIMED_OUT", "the answer was lost");
}

describe("a transaction", () => {
  it("commits on return, also sends that were not awaited, with one Add and one End", async () => {
    const [a, b] = [await newTopic(3), await newTopic()];
    await using client = await watchedClient(cluster);
    // A transaction that waited for the linger would time out.
    const times = { lingerMs: 60_000, transactionTimeoutMs: 50_000 };
    const producer = client.log.producer({ compression: "gzip", ...times });
    const sendAll = (text: string) => (tx: Transaction) => {
      const records = [0, 1, 2].map((partition) => ({ partition, value: `${text}${partition}` }));
      void tx.sendBatch({ topic: a, records });
      void tx.send({ topic: b, value: text.repeat(200) });
      return text;
    };
    expect(await producer.transaction(sendAll("x"))).toBe("x");
    client.calls.length = 0;
    await producer.transaction(sendAll("y"));
    expect(client.calls).toEqual(["addToTransaction", "endTransaction"]);
    expect(await valuesOf(log, a)).toEqual(["x0", "y0", "x1", "y1", "x2", "y2"]);
    expect(await valuesOf(log, b)).toEqual(["x".repeat(200), "y".repeat(200)]);
  });

  it.each(["addToTransaction", "endTransaction"])(
    "is aborted, and its unnamed producer goes on, when its own Init comes late before %s",
    async (before) => {
      const topic = await newTopic();
      await using client = await watchedClient(cluster);
      let late: (() => Promise<unknown>) | undefined;
      let isDelivered = false;
      client.intercept = async (method, pass) => {
        if (method === "initTransactions") late ??= pass;
        if (method === before && !isDelivered) {
          isDelivered = true;
          await late?.();
        }
        return await pass();
      };
      const producer = client.log.producer();
      const store = (value: string) => producer.transaction((tx) => tx.send({ topic, value }));
      await expect(store("a")).rejects.toMatchObject(ABORTED);
      await store("b");
      expect(await valuesOf(log, topic)).toEqual(["b"]);
    },
  );

  it("aborts on a throw, with that error, and calls take turns", async () => {
    const topic = await newTopic();
    await using producer = log.producer();
    const own = new Error("no");
    const outcomes = await Promise.allSettled(
      ["a", "b", "c", "d"].map((value) =>
        producer.transaction(async (tx) => {
          const sent = tx.send({ topic, value });
          if (value === "c") throw own;
          await sent;
          if (value === "b") throw own;
        }),
      ),
    );
    expect(outcomes.map((each) => ("reason" in each ? each.reason === own : "ok"))).toEqual([
      "ok",
      true,
      true,
      "ok",
    ]);
    expect(await valuesOf(log, topic)).toEqual(["a", "d"]);
    expect(await valuesOf(log, topic, { uncommitted: true })).toEqual(["a", "b", "d"]);
  });

  it("aborts when a send fails, although the error is caught or never seen", async () => {
    const topic = await newTopic(1, { "max.message.bytes": "1024" });
    await using producer = log.producer();
    for (const [value, code] of [
      ["x".repeat(2_000), "MESSAGE_TOO_LARGE"],
      [new Map([[1, 2]]), "SERDE_FAILED"],
    ] as const) {
      const ended = producer.transaction(async (tx) => {
        await tx.send({ topic, value: "before" });
        tx.send({ topic, value }).catch(() => {});
        void tx.send({ topic, value: "after" });
      });
      await expect(ended).rejects.toMatchObject({ ...ABORTED, cause: { code } });
    }
    await producer.transaction((tx) => tx.send({ topic, value: "next" }));
    expect(await valuesOf(log, topic)).toEqual(["next"]);
  });

  it("refuses a tx after its end, and aborts for a send that comes before its commit", async () => {
    const topic = await newTopic();
    await using producer = log.producer();
    const kept = await producer.transaction((tx) => tx);
    const late = { code: "INVALID_TRANSACTION_STATE" };
    await expect(kept.send({ topic, value: "late" })).rejects.toMatchObject(late);
    const chained = producer.transaction((tx) => {
      const first = tx.send({ topic, value: "half" });
      first.then(() => tx.send({ topic, value: "other half" })).catch(() => {});
    });
    await expect(chained).rejects.toMatchObject({ ...ABORTED, cause: late });
    expect(await valuesOf(log, topic)).toEqual([]);
  });

  it("is ended by its signal, its timeout and a close, while its function hangs", async () => {
    const topic = await newTopic();
    const hang = (onStored: () => unknown) => async (tx: Transaction) => {
      await tx.send({ topic, value: "never" });
      onStored();
      await Promise.withResolvers().promise;
    };
    const producer = log.producer();
    const stop = new AbortController();
    await expect(
      producer.transaction(
        hang(() => stop.abort()),
        { signal: stop.signal },
      ),
    ).rejects.toMatchObject({ ...ABORTED, cause: { code: "ABORTED" } });
    await expect(
      producer.transaction(hang(() => producer.close({ timeoutMs: 100 }))),
    ).rejects.toMatchObject({ ...ABORTED, cause: { code: "CLOSED" } });
    await using hasty = log.producer({ transactionTimeoutMs: 200 });
    await expect(hasty.transaction(hang(() => {}))).rejects.toMatchObject(ABORTED);
    expect(await valuesOf(log, topic)).toEqual([]);
  });

  it("aborts tx.signal with the transaction's error, and not at a commit", async () => {
    await using producer = log.producer();
    let signal: AbortSignal | undefined;
    const hanging = (tx: Transaction) => {
      signal = tx.signal;
      return Promise.withResolvers().promise;
    };
    // The function then starts before its time can run out.
    await producer.initTransactions();
    const error = await producer.transaction(hanging, { timeoutMs: 2_000 }).catch((each) => each);
    expect(error).toMatchObject({
      ...ABORTED,
      message: expect.stringContaining("timeoutMs, 2000"),
    });
    expect(signal?.reason).toBe(error);
    expect(await producer.transaction((tx) => tx.signal)).toMatchObject({ aborted: false });
  });

  it("takes a timeoutMs above its producer's, and the next one does not keep it", async () => {
    const topic = await newTopic();
    await using producer = log.producer({ transactionalId: topic, transactionTimeoutMs: 20_000 });
    const timeoutOf = async () => (await log.admin().describeTransaction(topic)).timeoutMs;
    const slow = async (tx: Transaction) => {
      await tx.send({ topic, value: "slow" });
      await cluster.advance(60_000);
      await tx.send({ topic, value: "still open" });
    };
    await producer.transaction((tx) => tx.send({ topic, value: "first" }));
    await producer.transaction(slow, { timeoutMs: 600_000 });
    expect(await producer.transaction(timeoutOf)).toBe(20_000);
    await expect(producer.transaction(timeoutOf, { timeoutMs: 0 })).rejects.toThrow("timeoutMs");
    expect(await valuesOf(log, topic)).toEqual(["first", "slow", "still open"]);
  });

  it("counts the wait for earlier transactions towards timeoutMs, but not towards the default", async () => {
    const topic = await newTopic();
    await using client = await timedClient(cluster);
    const producer = client.log.producer({ transactionTimeoutMs: 600_000 });
    const open = await leaveOpen(producer, { topic, value: "first" });
    const patient = producer.transaction((tx) => tx.send({ topic, value: "patient" }));
    const impatient = producer.transaction(() => expect.unreachable(), { timeoutMs: 30_100 });
    const message = expect.stringContaining("still waiting");
    await Promise.all([
      expect(impatient).rejects.toMatchObject({ ...ABORTED, message }),
      client.passRequestTimeout(),
    ]);
    await Promise.all([open.commit(), patient]);
    expect(await valuesOf(log, topic)).toEqual(["first", "patient"]);
  });

  it("blames an outage on the brokers, and the calls behind it fail together", async () => {
    const topic = await newTopic();
    await using client = await timedClient(cluster);
    const producer = client.log.producer({ transactionTimeoutMs: 15_000 });
    await producer.initTransactions();
    client.intercept = () => Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", "down"));
    const send = () => producer.transaction((tx) => tx.send({ topic, value: "a" }));
    const ends = Array.from({ length: 100 }, () =>
      send().catch((error) => ({ error, callCount: client.calls.length })),
    );
    let failures: { error: CodedError; callCount: number }[] = [];
    void Promise.all(ends).then((all) => (failures = all));
    while (failures.length === 0) await client.passRequestTimeout();
    expect(failures[0]?.error.message).toMatch(/check that the brokers are running$/);
    expect(failures[99]).toMatchObject({ error: ABORTED, callCount: failures[10]?.callCount });
    client.intercept = undefined;
    await producer.transaction((tx) => tx.send({ topic, value: "a" }));
  });

  it("cannot fence its successor when both have called initTransactions", async () => {
    const topic = await newTopic();
    await using old = log.producer({ transactionalId: topic });
    await using young = log.producer({ transactionalId: topic });
    await old.initTransactions();
    await young.initTransactions();
    await old.initTransactions();
    await expect(old.transaction((tx) => tx.send({ topic, value: "old" }))).rejects.toMatchObject({
      code: "PRODUCER_FENCED",
    });
    await young.transaction((tx) => tx.send({ topic, value: "young" }));
    expect(await valuesOf(log, topic)).toEqual(["young"]);
  });

  it("refuses a dry run in each of its calls, and other unknown options", async () => {
    const topic = await newTopic();
    await using client = await watchedClient(cluster);
    const producer = client.log.producer();
    const record = { topic, value: "a" };
    const dry = { dryRun: true } as object;
    await expect(producer.transaction((tx) => tx.send(record), dry)).rejects.toThrow("no dry run");
    await expect(producer.initTransactions(dry)).rejects.toThrow("no dry run");
    const calls = {
      send: [record],
      sendBatch: [{ topic, records: [record] }],
      add: [client.log.queue({ name: "dry" }), { value: 1 }],
      commitOffsets: [{}, []],
    };
    for (const [name, args] of Object.entries(calls)) {
      const call = (tx: Transaction) => Reflect.apply(Reflect.get(tx, name), tx, [...args, dry]);
      await expect(producer.transaction(call)).rejects.toThrow("no dry run");
    }
    expect(await valuesOf(log, topic)).toEqual([]);
    const misspelt = producer.transaction((tx) => tx.send(record), { timeout: 5 } as object);
    await expect(misspelt).rejects.toThrow('write "timeoutMs"');
  });

  it("that awaits another of its producer is told so at its timeout", async () => {
    await using producer = log.producer({ transactionTimeoutMs: 200 });
    await expect(producer.transaction(() => producer.transaction(() => {}))).rejects.toMatchObject({
      ...ABORTED,
      message: expect.stringContaining("must not await one"),
    });
  });

  it.each(["directly", "through another producer", "after its failure"])(
    "takes along one of its producer that it awaits %s",
    async (how) => {
      const topic = await newTopic();
      await using producer = log.producer({ transactionTimeoutMs: 600_000 });
      await using other = log.producer({ transactionTimeoutMs: 600_000 });
      const [stop, inner] = [new AbortController(), Promise.withResolvers()];
      const nest = async () => {
        if (how === "after its failure") {
          stop.abort();
          await Promise.allSettled([outer]);
        }
        inner.resolve(producer.transaction((tx) => tx.send({ topic, value: "half" })));
        stop.abort();
        await inner.promise;
      };
      const work = how === "through another producer" ? () => other.transaction(nest) : nest;
      const outer = producer.transaction(work, { signal: stop.signal });
      await Promise.all([
        expect(outer).rejects.toMatchObject(ABORTED),
        expect(inner.promise).rejects.toThrow("started inside another"),
      ]);
      await producer.transaction((tx) => tx.send({ topic, value: "next" }));
      expect(await valuesOf(log, topic)).toEqual(["next"]);
    },
  );

  it("that throws does not take along one that it has started without waiting", async () => {
    const topic = await newTopic();
    await using producer = log.producer({ transactionTimeoutMs: 600_000 });
    let report: Promise<unknown> | undefined;
    const failing = producer.transaction(() => {
      report = producer.transaction((tx) => tx.send({ topic, value: "report" }));
      throw new Error("no");
    });
    await expect(failing).rejects.toThrow("no");
    await report;
    expect(await valuesOf(log, topic)).toEqual(["report"]);
  });

  it("is aborted when the cluster's time passes its timeout, and an idle hour harms none", async () => {
    const topic = await newTopic();
    await using producer = log.producer({ transactionTimeoutMs: 600_000 });
    const open = await leaveOpen(producer, { topic, value: "slow" });
    await cluster.advance(601_000);
    expect(await valuesOf(log, topic)).toEqual([]);
    await expect(open.commit()).rejects.toMatchObject(ABORTED);
    await producer.transaction((tx) => tx.send({ topic, value: "quick" }));
    await cluster.advance(3 * 3_600_000);
    await producer.transaction((tx) => tx.send({ topic, value: "later" }));
    expect(await valuesOf(log, topic)).toEqual(["quick", "later"]);
  });

  it("refuses a timeout above the cluster's limit before its function runs", async () => {
    await using producer = log.producer({ transactionTimeoutMs: 2 ** 30 });
    await expect(producer.transaction(() => expect.unreachable())).rejects.toMatchObject({
      code: "INVALID_TRANSACTION_TIMEOUT",
    });
  });

  it("refuses such a timeout of one call too, and the producer goes on", async () => {
    const topic = await newTopic();
    await using producer = log.producer({ transactionalId: topic });
    await producer.transaction((tx) => tx.send({ topic, value: "before" }));
    const refused = producer.transaction(() => expect.unreachable(), { timeoutMs: 2 ** 30 });
    await expect(refused).rejects.toMatchObject({ code: "INVALID_TRANSACTION_TIMEOUT" });
    await producer.initTransactions();
    await producer.transaction((tx) => tx.send({ topic, value: "after" }));
    expect(await valuesOf(log, topic)).toEqual(["before", "after"]);
  });

  it.each(["send", "commit"])("is fenced for good at its next %s by a namesake", async (step) => {
    const topic = await newTopic();
    await using old = log.producer({ transactionalId: topic });
    await using young = log.producer({ transactionalId: topic });
    const fenced = { code: "PRODUCER_FENCED", outcomeUnknown: false };
    const ended = old.transaction(async (tx) => {
      await tx.send({ topic, value: "old" });
      await young.transaction((other) => other.send({ topic, value: "young" }));
      if (step === "send") await tx.send({ topic, value: "older" });
    });
    await expect(ended).rejects.toMatchObject(fenced);
    await expect(old.transaction(() => expect.unreachable())).rejects.toMatchObject(fenced);
    await young.transaction((tx) => tx.send({ topic, value: "still young" }));
    expect(await valuesOf(log, topic)).toEqual(["young", "still young"]);
  });

  it("repeats its End, and is unknown only when no answer comes in time", async () => {
    const topic = await newTopic();
    await using client = await timedClient(cluster);
    const producer = client.log.producer();
    const send = (value: string) => producer.transaction((tx) => tx.send({ topic, value }));
    const loseEnds = (count: number, arrives: boolean): void => {
      client.intercept = async (method, pass) => {
        if (method !== "endTransaction" || count-- <= 0) return await pass();
        if (arrives) await pass();
        if (count === Infinity) await client.passRequestTimeout();
        throw lostAnswer();
      };
    };
    loseEnds(2, true);
    await send("repeated");
    for (const arrives of [true, false]) {
      loseEnds(Infinity, arrives);
      await expect(send(`arrives: ${arrives}`)).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
    }
    client.intercept = undefined;
    await send("next");
    expect(await valuesOf(log, topic)).toEqual(["repeated", "arrives: true", "next"]);
  });

  it("adds a job with its delay and priority, by the queue's serde", async () => {
    const topic = await newTopic();
    await log.admin().createQueue({ name: "mail" });
    await using queue = log.queue({ name: "mail", value: json<string>() });
    await using producer = log.producer({ value: json<number>() });
    const order = (value: string) =>
      producer.transaction(async (tx) => {
        await tx.send({ topic, value: 1 });
        await tx.add(queue, { value, delayMs: 60_000, priority: 9 });
        if (value === "never") throw new Error(value);
      });
    await expect(order("never")).rejects.toThrow("never");
    await order("welcome");
    await until(async () => expect(await queue.counts()).toMatchObject({ waiting: 0, delayed: 1 }));
    const seen: unknown[] = [];
    await queue.work({ handler: (job) => seen.push([job.value, job.priority]) });
    await cluster.advance(60_000);
    await until(() => expect(seen).toEqual([["welcome", 9]]));
  });

  it("commits a consumer's offsets with its records, or leaves the record to the next loop", async () => {
    const [input, output] = [await newTopic(), await newTopic()];
    await using producer = log.producer();
    await producer.sendBatch({ topic: input, records: [{ value: "a" }, { value: "b" }] });
    const reading = { group: input, topics: [input], fromBeginning: true };
    await using consumer = log.consumer({ ...reading, commit: "manual" });
    const copyOne = async (fails: boolean): Promise<void> => {
      for await (const { value } of consumer) {
        return await producer.transaction(async (tx) => {
          await tx.send({ topic: output, value });
          await tx.commitOffsets(consumer);
          if (fails) throw new Error("no");
        });
      }
    };
    const committed = async () => (await log.admin().groupLag(input))[0]?.committed;
    await copyOne(false);
    await expect(copyOne(true)).rejects.toThrow("no");
    expect(await committed()).toBe(1n);
    await copyOne(false);
    expect(await committed()).toBe(2n);
    expect(await valuesOf(log, output)).toEqual(["a", "b"]);

    await using automatic = log.consumer(reading);
    await expect(producer.transaction((tx) => tx.commitOffsets(automatic))).rejects.toThrow(
      'create it with commit: "manual"',
    );
  });
});

describe("a reader", () => {
  it("waits for an open transaction beyond its request timeout, and says which", async () => {
    const topic = await newTopic();
    await using producer = log.producer({ transactionalId: "slow", transactionTimeoutMs: 600_000 });
    await producer.send({ topic, value: "before" });
    const open = await leaveOpen(producer, { topic, value: "inside" });
    await producer.send({ topic, value: "behind" });
    await using client = await timedClient(cluster);
    const whole = valuesOf(client.log, topic);
    const stop = new AbortController();
    const impatient = client.log.materialize({
      topic,
      keyOf: () => "",
      fold: () => 1,
      signal: stop.signal,
    });
    await using latest = client.log.consumer({
      assign: [{ topic, partition: 0, offset: "latest" }],
    });
    const first = latest[Symbol.asyncIterator]().next();
    expect(await valuesOf(log, topic, { to: "stable" })).toEqual(["before"]);
    expect(await valuesOf(log, topic, { uncommitted: true })).toHaveLength(3);

    const told = new RegExp(`a transaction of slow is open since .*${topic}/0 at offset 1`);
    await until(() => expect(client.logged.join()).toMatch(told));
    await client.passRequestTimeout();
    stop.abort();
    await expect(impatient).rejects.toMatchObject({
      code: "ABORTED",
      message: expect.stringMatching(told),
      details: { transactionalId: "slow" },
    });
    await open.commit();
    expect(await whole).toEqual(["before", "inside", "behind"]);
    expect((await first).value.text()).toBe("inside");
    await latest.close({ timeoutMs: 100 });
  });

  it.each(["loop", "batches", "run"])("in a %s commits past aborted records", async (way) => {
    const topic = await newTopic();
    await using producer = log.producer();
    await producer.send({ topic, value: "kept" });
    await (await leaveOpen(producer, { topic, value: "dropped" })).abort();
    const options = { group: topic, topics: [topic], fromBeginning: true, commitIntervalMs: 20 };
    const consumer = log.consumer(options);
    const seen: unknown[] = [];
    const read = async (): Promise<void> => {
      if (way === "run") await consumer.run({ handler: (record) => seen.push(record.text()) });
      else if (way === "loop") for await (const record of consumer) seen.push(record.text());
      else for await (const [record] of consumer.batches()) seen.push(record?.text());
    };
    const reading = read();
    await until(async () =>
      expect(await log.admin().groupLag(topic)).toMatchObject([{ committed: 2n, lag: 0n }]),
    );
    await consumer.close();
    await reading;
    expect(seen).toEqual(["kept"]);
  });

  it("that is a view does not take aborted records for compacted ones", async () => {
    const topic = await newTopic();
    await using producer = log.producer();
    await (await leaveOpen(producer, { topic, key: "k", value: "dropped" })).abort();
    await producer.send({ topic, key: "k", value: "kept" });
    let passCount = 0;
    const view = await log.materialize<string>({
      topic,
      fold: (state = "", record) => state + record.text(),
      onProgress: ({ fraction }) => void (passCount += fraction === 1 ? 1 : 0),
    });
    expect([view.get("k"), passCount]).toEqual(["kept", 1]);
  });
});
