// A redrive against a real broker, with calls that fail or that another redrive overtakes.
import { CodedError } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { Redrive, type RedriveCluster } from "@stratalog/client/internal";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { redriveClusterOf } from "./redrive-cluster.ts";

const { signal } = new AbortController();
const KEYS = ["0", "1", "2", "3"];
const SPAN = { partition: 0, start: 0, end: KEYS.length };

let cluster: TestCluster;
let log: Stratalog;
let direct: RedriveCluster;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  direct = redriveClusterOf(log, signal);
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function fail(topic: string, options = {}): Promise<void> {
  await log.admin().createTopic({ name: topic, partitions: 2, ...options });
  await log.admin().createTopic({ name: `${topic}.dlq`, partitions: 1 });
  await using producer = log.producer();
  for (const key of KEYS) {
    const failure = { topic, partition: Number(key) % 2, offset: 0, attempts: 1, "failed.at": 0 };
    const headers = Object.fromEntries(
      Object.entries(failure).map(([name, value]) => [`dlq.${name}`, `${value}`]),
    );
    await producer.send({ topic: `${topic}.dlq`, key, value: "x".repeat(700), headers });
  }
}

const redriveOf = (topic: string, through = direct) =>
  new Redrive(through, { topic: `${topic}.dlq`, check: () => Promise.resolve(), signal });

async function sendAll(topic: string, through = direct): Promise<number> {
  let count = 0;
  for await (const records of redriveOf(topic, through).sendAll([SPAN])) count += records.length;
  return count;
}

async function sendOne(topic: string, offset: number, through = direct): Promise<boolean> {
  const [letter] = await direct.read(`${topic}.dlq`, { ...SPAN, start: offset });
  return await redriveOf(topic, through).sendOne(letter, 0);
}

async function arrived(topic: string): Promise<string[]> {
  const keys = [];
  for await (const record of log.replay({ topic })) keys.push(record.keyText());
  return keys.toSorted((a, b) => a.localeCompare(b));
}

/** Runs `task` once, after this many calls of the first transaction. */
function interrupted(callCount: number, task: () => Promise<unknown>): RedriveCluster {
  let isFirst = true;
  return {
    ...direct,
    callInOrder: async (calls) => {
      const at = isFirst ? callCount : undefined;
      isFirst = false;
      await direct.callInOrder(calls.slice(0, at));
      if (at === undefined) return;
      await task();
      await direct.callInOrder(calls.slice(at));
    },
  };
}

it.each([0, 1, 2, 3, 4, 5])(
  "sends and counts each letter once if call %i gets no answer",
  async (at) => {
    await fail(`lost-${at}`);
    const lost = () => Promise.reject(new CodedError("REQUEST_TIMED_OUT", "no answer"));
    expect(await sendAll(`lost-${at}`, interrupted(at, lost))).toBe(KEYS.length);
    expect(await arrived(`lost-${at}`)).toEqual(KEYS);
  },
);

it("sends nothing that another redrive has sent since it read the progress", async () => {
  await fail("overtaken");
  expect(
    await sendAll(
      "overtaken",
      interrupted(1, () => sendAll("overtaken")),
    ),
  ).toBe(0);
  expect(await arrived("overtaken")).toEqual(KEYS);
});

it("notices a letter that was sent on its own, which leaves the offset as it is", async () => {
  await fail("single");
  expect(await sendOne("single", 3)).toBe(true);
  expect(
    await sendAll(
      "single",
      interrupted(1, () => sendOne("single", 1)),
    ),
  ).toBe(2);
  expect(await sendOne("single", 3)).toBe(false);
  expect(await arrived("single")).toEqual(KEYS);
});

it("is refused while the transaction of another redrive has the same letters", async () => {
  await fail("open");
  const [claimed, refused] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let first: Promise<number> | undefined;
  const holding = interrupted(2, () => {
    claimed.resolve();
    return refused.promise;
  });
  const late = interrupted(1, () => {
    first = sendAll("open", holding);
    return claimed.promise;
  });
  const callInOrder = (calls) => late.callInOrder(calls).finally(() => refused.resolve());
  expect([await sendAll("open", { ...late, callInOrder }), await first]).toEqual([0, 4]);
  expect(await arrived("open")).toEqual(KEYS);
});

it.each([
  ["small", { config: { "max.message.bytes": "1024" } }],
  ["indexed", { keyIndex: true }],
])("keeps the rules of a topic that is %s", async (topic, options) => {
  await fail(topic, options);
  expect(await sendAll(topic)).toBe(KEYS.length);
  expect(await arrived(topic)).toEqual(KEYS);
});
