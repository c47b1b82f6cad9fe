// Following a topic without a group, and resuming from a cursor.
import { getEventListeners } from "node:events";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { formatCursor } from "../../../packages/client/src/replay/core/topic-cursor.ts";
import { leaveOpen } from "../../../packages/testing/src/testing/transaction-rig.ts";
import { startStrata, strata } from "../../kit/strata/strata-process.ts";
import { watchOpenStreams } from "./open-streams.ts";

let cluster, log, writer, streams, topic;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  [log, writer] = [cluster.connect(), cluster.connect()];
  streams = await watchOpenStreams(log, cluster.brokerIds);
});

beforeEach(async () => {
  topic = `news-${++topicCount}`;
  await writer.admin().createTopic({ name: topic, partitions: 2 });
});

afterAll(() => cluster.stop());

const send = (partition, ...values) =>
  writer
    .producer()
    .sendBatch({ topic, records: values.map((value) => ({ partition, key: `k${value}`, value })) });
const endCursor = () => log.replay({ topic, from: "latest" }).start();

async function take(source, count = Infinity) {
  const values = [];
  for await (const item of source) {
    if (item.kind !== "caughtUp" && values.push((item.record ?? item).json()) === count) break;
  }
  return values.toSorted((a, b) => a - b);
}

describe.each([
  ["replay", (options) => log.replay({ topic, follow: true, ...options })],
  ["stream.follow", (options) => log.stream({ topic }).follow(options)],
])("%s", (_name, follow) => {
  it.each([false, true])("resumes after each single record (key index: %s)", async (keyIndex) => {
    topic += "-keyed";
    await writer.admin().createTopic({ name: topic, partitions: 2, keyIndex });
    await send(undefined, 1, 2, 3, 4, 5, 6);
    const keys = ["k1", "k2", "k4", "k5", "k7"];
    const seen = [];
    for (let from = "earliest"; seen.length < keys.length;) {
      const reader = follow({ from, keys });
      await reader.start();
      if (seen.length === 4) await send(undefined, 8, 7);
      seen.push(...(await take(reader, 1)));
      from = { cursor: reader.cursor };
    }
    expect(seen.toSorted((a, b) => a - b)).toEqual([1, 2, 4, 5, 7]);
  });

  it("reads partitions that are added during and between its runs", async () => {
    await send(0, 1);
    const reader = follow({ from: "latest" });
    const cursor = await reader.start();
    const taken = take(reader, 2);
    await writer.admin().addPartitions(topic, 3);
    await send(2, 2, 3);
    expect(await taken).toEqual([2, 3]);
    expect(await take(follow({ from: { cursor } }), 2)).toEqual([2, 3]);
  });

  it("misses no open transaction at latest, and passes aborted and filtered records", async () => {
    const producer = writer.producer({ transactionalId: topic });
    const record = { topic, partition: 0, key: "wanted" };
    const open = await leaveOpen(producer, { ...record, value: 1 });
    const reader = follow({ from: "latest", keys: ["wanted"] });
    await reader.start();
    const taken = take(reader, 2);
    await open.commit();
    await (await leaveOpen(producer, { ...record, value: 2 })).abort();
    await send(1, 3);
    const end = await log.replay({ topic, from: "latest", uncommitted: true }).start();
    await expect.poll(() => reader.cursor).toBe(end);
    await writer.producer().send({ ...record, value: 4 });
    expect(await taken).toEqual([1, 4]);
  });

  it("says why a cursor is unusable", async () => {
    const refuses = (cursor, subcode, code = "OFFSET_OUT_OF_RANGE") =>
      expect(take(follow({ from: { cursor } }))).rejects.toMatchObject({
        code,
        details: { subcode },
      });
    const cursor = await endCursor();
    await refuses(cursor.slice(0, -1), "cursor-malformed", "INVALID_REQUEST");
    const { topicId } = await log.admin().describeTopic(topic);
    await refuses(formatCursor({ origin: topicId }, [0, 1]), "cursor-beyond-end");
    await send(0, 1);
    await writer.admin().deleteRecords(topic, { before: "latest" });
    await refuses(cursor, "cursor-expired");
    await writer.admin().deleteTopic(topic);
    await writer.admin().createTopic({ name: topic, partitions: 2 });
    await refuses(cursor, "cursor-of-other-topic");
  });

  it("fails when its topic is deleted", async () => {
    const failure = take(follow({})).catch((error) => error);
    await expect.poll(() => streams.size).toBe(1);
    await writer.admin().deleteTopic(topic);
    expect(await failure).toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
    expect(streams.size).toBe(0);
  });

  it("releases its stream at an abort while nobody iterates", async () => {
    await send(0, 1, 2);
    const stop = new AbortController();
    await follow({ signal: stop.signal })[Symbol.asyncIterator]().next();
    expect(streams.size).toBe(1);
    stop.abort();
    expect(streams.size).toBe(0);
    expect(getEventListeners(stop.signal, "abort")).toEqual([]);
  });
});

it("follows other partitions past an open transaction, and reports catching up", async () => {
  const producer = writer.producer({ transactionalId: topic });
  const open = await leaveOpen(producer, { topic, partition: 0, value: 1 });
  const fractions = [];
  const replay = log.replay({
    topic,
    follow: true,
    onProgress: ({ fraction }) => fractions.push(fraction),
  });
  await replay.start();
  await send(1, 2);
  const records = replay[Symbol.asyncIterator]();
  expect((await records.next()).value.json()).toBe(2);
  const waiting = records.next();
  await open.abort();
  await expect.poll(() => fractions).toEqual([0, 1]);
  await records.return();
  expect((await waiting).done).toBe(true);
});

it("keeps the cursor before an event that cannot be decoded", async () => {
  await send(0, 1);
  const cursor = await endCursor();
  await send(0, "{");
  const events = log.stream({ topic }).follow();
  await expect(take(events)).rejects.toMatchObject({ code: "SERDE_FAILED" });
  expect(events.cursor).toBe(cursor);
});

it("takes a cursor as an end, for some partitions, and as the start of a group", async () => {
  await Promise.all([send(0, 1), send(1, 2)]);
  const point = { cursor: await endCursor() };
  await Promise.all([send(0, 3), send(1, 4)]);
  expect(await take(log.replay({ topic, to: point }))).toEqual([1, 2]);
  expect((await log.materialize({ topic, to: point, fold: () => 1 })).size).toBe(2);
  const some = log.replay({ topic, from: point, partitions: [0] });
  expect(await take(some)).toEqual([3]);
  expect(await take(log.replay({ topic, from: { cursor: some.cursor } }))).toEqual([4]);
  await using consumer = log.consumer({ group: topic, topics: [topic], from: point });
  expect(await take(consumer, 2)).toEqual([3, 4]);
  await using refused = log.consumer({ group: "refused", topics: [topic], from: { cursor: "x" } });
  await expect(take(refused)).rejects.toThrow("the cursor is malformed");
});

it("follows and resumes on the command line", async () => {
  const where = [topic, "--brokers", cluster.addresses.join()];
  await send(0, 1);
  const running = startStrata(["replay", ...where, "--follow", "--print-cursor"]);
  onTestFinished(() => void running.child.kill());
  await expect.poll(() => running.stdout).toContain("k1");
  await send(1, 2);
  await expect.poll(() => running.stdout).toContain("k2");
  running.child.kill("SIGINT");
  const { code, stderr } = await running.finished;
  expect(code).toBe(0);
  await send(0, 3);
  const cursor = /^cursor: (.*)$/m.exec(stderr)[1];
  for (const command of ["replay", "consume"]) {
    const { stdout } = await strata([command, ...where, "--from", cursor, "--max", "1"]);
    expect(stdout).toBe("k3\t3\n");
  }
});
