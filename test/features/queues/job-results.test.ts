// Results of jobs, from the SDK and from plain calls to real brokers.
import { encodeUtf8, silentLogger } from "@stratalog/base";
import { bytes, json, type NewQueue, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const PATIENT = { interval: 20 };
const HOUR_MS = 3_600_000;
const MIB = 1024 * 1024;
const DONE = "JOB_ACTION_DONE";
const error = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });
const missing = (text: string) => error("RESULT_NOT_AVAILABLE", text);

let cluster: TestCluster;
let log: Stratalog;
const logged: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3, clock: "virtual" });
  const warn = (_fields: unknown, text?: string): void => void logged.push(text ?? "");
  log = cluster.connect({ logger: { ...silentLogger, warn } });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newQueue(name: string, settings: Partial<NewQueue> = {}) {
  const common = { lockMs: HOUR_MS, backoffMs: 0, keepResultsMs: HOUR_MS };
  await log.admin().createQueue({ name, ...common, ...settings });
  return log.queue({ name, value: json<number>() });
}

async function resultsTopicOf(queue: string) {
  const topics = await log.admin().listTopics({ includeInternal: true });
  return topics.find(({ name }) => name.startsWith(`__stratalog_results.${queue}.`))?.name;
}

async function plainCalls(queue: string) {
  const { leader } = (await log.admin().describeQueue(queue)).partitions[0]!;
  const broker = await log.connection({ brokerId: leader });
  return (method, fields = {}) =>
    broker.call("QueueService", method, { queue, ...fields }, { timeoutMs: 30_000 });
}

it("gives back each kind of value, from the attempt that succeeded", async () => {
  await using queue = await newQueue("kinds", { partitions: 3 });
  const values = [{ url: "a" }, "", 0, false, null, undefined];
  const added = await queue.addBatch(values.map((_, value) => ({ key: `${value}`, value })));
  const early = Promise.all(added.map(({ address }) => queue.result(address)));
  await queue.work({
    handler: (job) => (job.attempt > 1 ? values[job.value!] : job.retry().then(() => "failed")),
  });
  expect(await early).toStrictEqual(values);
  expect(await Promise.all(added.map((job) => queue.result(job)))).toStrictEqual(values);
});

it("rejects for a job that is dead, cancelled or absent, and when the caller gives up", async () => {
  await using queue = await newQueue("failures", { attempts: 1 });
  const [dead, aborted] = await queue.addBatch([{ value: 0 }, { value: 1 }]);
  await queue.work({
    async handler(job) {
      if (job.value === 0) throw new Error("no paper");
      return await queue.cancel(job, { abort: true });
    },
  });
  await expect(queue.result(dead!)).rejects.toMatchObject(error("JOB_FAILED", "dead: no paper"));
  await expect(queue.result(aborted!)).rejects.toMatchObject({ details: { outcome: "cancelled" } });
  await expect(queue.result("0/99")).rejects.toMatchObject(error("JOB_FAILED", "does not exist"));
  expect(await queue.history()).toEqual([]);
  const later = await queue.add({ value: 2, delayMs: HOUR_MS });
  const signal = AbortSignal.timeout(20);
  await expect(queue.result(later, { signal })).rejects.toMatchObject({ code: "ABORTED" });
});

it("finishes a job once although its value is too large or cannot be serialized", async () => {
  await using queue = await newQueue("bad");
  const circle: Record<string, unknown> = {};
  circle["self"] = circle;
  const handler = vi.fn<() => unknown>();
  handler.mockReturnValueOnce("x".repeat(MIB - 1)).mockReturnValueOnce(circle);
  await queue.addBatch([{ value: 0 }, { value: 1 }]);
  await queue.work({ handler });
  await expect(queue.result("0/0")).rejects.toMatchObject(missing("has 1048577 bytes"));
  await expect(queue.result("0/1")).rejects.toMatchObject(missing("could not be serialized"));
  expect(handler).toHaveBeenCalledTimes(2);
  expect(logged.join()).toContain("job 0/0 of queue bad is done, but lost its result");
});

it.each([
  ["buffer", Buffer.from("pdf")],
  ["array", new Uint8Array([1, 2])],
  ["empty", new Uint8Array()],
])("names the serde for bytes, instead of returning them as JSON: %s", async (name, returned) => {
  await using typed = await newQueue(name);
  await using queue = log.queue({ name });
  const job = await typed.add({ value: 0 });
  await queue.work({ handler: () => returned });
  await expect(queue.result(job)).rejects.toMatchObject(missing("result: bytes"));
});

it("stores and lists more large values than fit into a message", async () => {
  await using adder = await newQueue("large");
  const added = await adder.addBatch(Array.from({ length: 10 }, (_, value) => ({ value })));
  await using queue = log.queue({ name: "large", result: bytes });
  const reused = new Uint8Array(MIB);
  await queue.work({ concurrency: 10, handler: (job) => reused.fill(Number(job.offset)) });
  await Promise.all(added.map((job) => queue.wait(job)));
  const history = await queue.history();
  expect(history).toHaveLength(10);
  for (const { offset, result } of history) expect(result![MIB - 1]).toBe(Number(offset));
});

it("lists the jobs of a loop newest first, also from added partitions", async () => {
  await using queue = await newQueue("loop");
  await queue.add({ value: 0 });
  await log.admin().addPartitions("loop", 2);
  for await (const job of queue) {
    await job.done({ result: job.value! * 10 });
    if (job.value === 2) break;
    await queue.add({ value: job.value! + 1, partition: 1 - job.partition });
  }
  const newest = { address: "0/1", offset: 1n, attempt: 1, result: 20, problem: undefined };
  expect(await queue.history({ max: 2 })).toMatchObject([newest, { address: "1/0", result: 10 }]);
});

it("serves plain calls, and ignores the value of a worker that has lost the job", async () => {
  await using queue = await newQueue("plain");
  await queue.addBatch([0, 1, 2, 3].map((value) => ({ value })));
  const call = await plainCalls("plain");
  const take = async () => (await call("take", { maxWaitMs: 20_000 })).jobs[0].token;
  const settle = (one: object) => call("settle", { settlements: [{ action: DONE, ...one }] });
  const [late, right] = ['"late"', '"right"'].map((text) => ({ value: encodeUtf8(text) }));
  const lost = await take();
  for (const wrong of [{ action: "JOB_ACTION_RETRY" }, { count: 2 }]) {
    const refused = settle({ token: lost, result: late, ...wrong });
    await expect(refused).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  }
  await settle({ token: lost, action: "JOB_ACTION_RELEASE" });
  expect(await call("getJobResult")).toEqual({ isDone: false, job: null });
  const token = await take();
  await Promise.all([settle({ token, result: right }), settle({ token, result: right })]);
  expect((await settle({ token: lost, result: late })).refused).toHaveLength(1);
  expect(await call("getJobResult")).toMatchObject({ isDone: true, job: { token } });
  expect(await queue.result("0/0")).toBe("right");

  await settle({ token: await take(), offset: 1 });
  await expect(queue.result("0/1")).rejects.toMatchObject(missing("its worker sent none"));
  await settle({ token: await take(), offset: 2, result: { value: new Uint8Array(MIB + 1) } });
  await expect(queue.result("0/2")).rejects.toMatchObject(missing("has 1048577 bytes"));
  await settle({ token: await take(), offset: 3, result: { value: encodeUtf8("no JSON") } });
  await expect(queue.result("0/3")).rejects.toMatchObject({ code: "SERDE_FAILED" });
  const history = await queue.history();
  expect(history.map(({ problem }) => problem !== undefined)).toEqual([true, true, true, false]);
});

it("hides a stored value until its job is done, and then prefers the later attempt", async () => {
  await using queue = await newQueue("twice");
  await queue.add({ value: 0 });
  const call = await plainCalls("twice");
  const [{ token }] = (await call("take", { maxWaitMs: 20_000 })).jobs;
  // The value is stored first, and the retry then takes the job from under it.
  const done = { token, action: DONE, result: { value: encodeUtf8("1") } };
  await call("settle", { settlements: [{ token, action: "JOB_ACTION_RETRY" }, done] });
  expect(await queue.history()).toEqual([]);
  await queue.work({ handler: () => {} });
  expect(await queue.result("0/0")).toBeUndefined();
  expect(await queue.history()).toMatchObject([{ attempt: 2 }]);
});

it("follows keepResultsMs while a worker runs", async () => {
  await using queue = await newQueue("altered", { keepResultsMs: undefined });
  const before = await queue.add({ value: 1 });
  await expect(queue.result(before)).rejects.toMatchObject(error("INVALID_REQUEST", "keepResults"));
  await queue.work({ handler: (job) => job.value });
  await queue.wait(before);
  await log.admin().alterQueue("altered", { keepResultsMs: HOUR_MS });
  const ofLeader = await plainCalls("altered");
  await expect
    .poll(() => ofLeader("describeQueue"), PATIENT)
    .toMatchObject({ queue: { keepResultsMs: HOUR_MS } });
  const after = await queue.add({ value: 2 });
  expect(await queue.result(after)).toBe(2);
  await expect(queue.result(before)).rejects.toMatchObject(missing("not set yet"));
  await cluster.advance(HOUR_MS + 1);
  await expect(queue.result(after)).rejects.toMatchObject(missing("expired"));
  expect(await queue.history()).toEqual([]);
  await log.admin().alterQueue("altered", { keepResultsMs: null });
  await expect.poll(() => resultsTopicOf("altered"), PATIENT).toBeUndefined();
  expect(await queue.wait(await queue.add({ value: 3 }))).toMatchObject({ outcome: "done" });
});

it("keeps clients out of the results' topic, which goes with its queue", async () => {
  await using queue = await newQueue("hidden");
  const topic = (await resultsTopicOf("hidden"))!;
  const internal = error("INVALID_TOPIC", "internal");
  expect((await log.admin().listTopics()).map(({ name }) => name)).not.toContain(topic);
  await expect(log.producer().send({ topic, key: "0/0", value: "" })).rejects.toMatchObject(
    internal,
  );
  await expect(log.stream({ topic }).read("0/0")).rejects.toMatchObject(internal);
  await expect(log.admin().deleteTopic(topic)).rejects.toMatchObject(internal);
  const waiting = queue.result(await queue.add({ value: 1 })).catch(({ code }) => code);
  await log.admin().deleteQueue("hidden");
  expect(await waiting).toBe("QUEUE_NOT_FOUND");
  await expect.poll(() => resultsTopicOf("hidden"), PATIENT).toBeUndefined();
});

it("keeps a result while its topic is down, and does not run the job again", async () => {
  await using queue = await newQueue("outage", { replicationFactor: 1 });
  const [admin, topic] = [log.admin(), (await resultsTopicOf("outage"))!];
  const placeOf = async (name: string) => (await admin.describeTopic(name)).partitions[0]!.replicas;
  const other = ((await placeOf("outage"))[0]! % 3) + 1;
  await admin.movePartition({ topic, partition: 0, brokers: [other] });
  await expect.poll(() => placeOf(topic), PATIENT).toEqual([other]);
  await cluster.killBroker(other);
  const added = await queue.add({ value: 1 });
  const started = Promise.withResolvers<number>();
  await queue.work({
    handler(job) {
      started.resolve(job.token);
      return job.attempt;
    },
  });
  const result = { value: encodeUtf8("1") };
  const settlements = [{ token: await started.promise, action: DONE, result }];
  const repeated = (await plainCalls("outage"))("settle", { settlements });
  await expect(repeated).rejects.toMatchObject(error("LEADER_NOT_AVAILABLE", "cannot be stored"));
  expect(await queue.get(added)).toMatchObject({ state: "locked" });
  await cluster.startBroker(other);
  expect(await queue.result(added)).toBe(1);
});
