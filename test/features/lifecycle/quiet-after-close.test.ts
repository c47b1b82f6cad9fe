// What has been closed or aborted during an outage logs nothing afterwards.
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { describe, it, vi } from "vitest";
import { startTestCluster } from "@stratalog/testing";

const topic = "orders";
const CLOSE = { timeoutMs: 200 };
const PATIENT = { timeout: DEADLINES.waitMs };
/** Long enough to notice the outage, and too short to warn of it. */
const NOTICE_MS = 700;
/** The client logs a wait once it has lasted for two seconds. */
const WATCH_MS = 3_500;
const STORE = {
  advance: async (_key, work) => {
    await work(undefined);
  },
  advanceAll: async (keys, work) => {
    await work(undefined, Array(keys.length));
  },
};

/** Starts a reader that calls `onRecord` for each record. Returns the function that ends it. */
type Start = (log: Stratalog, onRecord: () => unknown) => Promise<() => Promise<unknown>>;

const run: Start = async (log, handler) => {
  const consumer = log.consumer({ group: "billing", topics: [topic], from: "earliest" });
  void consumer.run({ handler });
  return () => consumer.close(CLOSE);
};

function follow(options: object): Start {
  return async (log, onRecord) => {
    const stop = new AbortController();
    const replay = log.replay({ topic, follow: true, signal: stop.signal, ...options });
    const ended = Promise.allSettled([readAll(replay, onRecord)]);
    return () => (stop.abort(), ended);
  };
}

function project(options: object): Start {
  return async (log, apply) => {
    const common = { group: "report", topics: [topic], store: STORE, apply };
    const projection = await log.project({ ...common, ...options });
    return () => projection.close(CLOSE);
  };
}

async function readAll(records: AsyncIterable<unknown>, onRecord: () => unknown): Promise<void> {
  for await (const _ of records) await onRecord();
}

const READERS: Record<string, Start> = {
  "a consumer's run": run,
  "a run that has a dead letter to write": async (log, onRecord) => {
    const consumer = log.consumer({ group: "billing", topics: [topic], from: "earliest" });
    const handler = async () => {
      onRecord();
      await vi.waitUntil(() => consumer.status.state === "disconnected", PATIENT);
      throw new Error("on purpose");
    };
    void Promise.allSettled([consumer.run({ handler, retry: { attempts: 1 }, deadLetter: true })]);
    return () => consumer.close(CLOSE);
  },
  "a loop over fixed partitions": async (log, onRecord) => {
    const consumer = log.consumer({ assign: [{ topic, partition: 0, offset: 0 }] });
    void readAll(consumer, onRecord);
    return () => consumer.close(CLOSE);
  },
  "a replay": follow({}),
  "a replay in time order": follow({ orderBy: "time" }),
  "a projection": project({}),
  "a projection in time order": project({ orderBy: "time" }),
  "a live view": async (log, onRecord) => {
    const view = await log.materialize({ topic, follow: true, fold: () => (onRecord(), 1) });
    return () => view.close();
  },
  "a stream's follower": async (log, onRecord) => {
    const stop = new AbortController();
    const events = log.stream({ topic }).follow({ from: "earliest", signal: stop.signal });
    const ended = Promise.allSettled([readAll(events, onRecord)]);
    return () => (stop.abort(), ended);
  },
  "a worker": async (log, handler) => {
    await log.admin().createQueue({ name: "mail", partitions: 1 });
    const queue = log.queue({ name: "mail" });
    await queue.add({ value: 1 });
    const worker = await queue.work({ handler });
    return () => worker.close(CLOSE);
  },
};

/** A broker with one record, and a client whose warnings are kept. */
async function startShop() {
  const cluster = await startTestCluster();
  const lines: string[] = [];
  const keep = (_fields: object, text: string): void => void lines.push(text);
  const log = cluster.connect({ logger: { ...silentLogger, warn: keep, error: keep } });
  await log.admin().createTopic({ name: topic, partitions: 1, keyIndex: true });
  await log.producer().send({ topic, key: "ann", value: 1 });
  return { cluster, log, lines, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
}

describe.concurrent("with its broker down", PATIENT, () => {
  it.for(Object.keys(READERS))("%s logs nothing after its end", async (name, { expect }) => {
    await using shop = await startShop();
    const onRecord = vi.fn();
    const end = await READERS[name](shop.log, onRecord);
    await vi.waitUntil(() => onRecord.mock.calls.length > 0, PATIENT);
    await shop.cluster.killBroker(1);
    await sleep(NOTICE_MS);
    await end();
    shop.lines.length = 0;
    await sleep(WATCH_MS);
    expect(shop.lines).toEqual([]);
  });

  it("a reader that stays open still says what it waits for", async ({ expect }) => {
    await using shop = await startShop();
    const onRecord = vi.fn();
    const endFirst = await follow({})(shop.log, onRecord);
    const endSecond = await follow({})(shop.log, onRecord);
    await vi.waitUntil(() => onRecord.mock.calls.length === 2, PATIENT);
    await shop.cluster.killBroker(1);
    await sleep(NOTICE_MS);
    await endFirst();
    await expect.poll(() => shop.lines.join(), PATIENT).toContain("waiting: no broker answered");
    await endSecond();
  });

  it.for([0, 200])(
    "a close of %i ms warns of its uncommitted offsets before it resolves",
    async (timeoutMs, { expect }) => {
      await using shop = await startShop();
      let isHandled = false;
      await run(shop.log, () => shop.cluster.killBroker(1).then(() => (isHandled = true)));
      await vi.waitUntil(() => isHandled, PATIENT);
      await shop.log.close({ timeoutMs });
      expect(shop.lines.splice(0).filter((line) => line.includes("not committed"))).toEqual([
        "offsets were not committed: the time limit of close ran out before a broker confirmed them",
      ]);
      await sleep(WATCH_MS);
      expect(shop.lines).toEqual([]);
    },
  );
});
