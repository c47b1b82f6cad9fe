import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { silentLogger } from "@stratalog/base";
import type { ConnectOptions, Stratalog } from "@stratalog/client";
import { openTelemetry } from "@stratalog/client/opentelemetry";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

const exporter = new InMemorySpanExporter();
const telemetry = openTelemetry();
let cluster: TestCluster;
let testCount = 0;

beforeAll(async () => {
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
  cluster = await startTestCluster();
});

afterAll(async () => {
  for (const api of [trace, context, propagation]) api.disable();
  await cluster[Symbol.asyncDispose]();
});

async function setUp(options: Partial<ConnectOptions> = { telemetry }) {
  const log = cluster.connect({ logger: silentLogger, ...options });
  onTestFinished(() => log.close());
  const [topic, name] = [`orders-${++testCount}`, `mail-${testCount}`];
  await log.admin().createTopic({ name: topic, partitions: 1 });
  await log.admin().createQueue({ name, partitions: 1 });
  exporter.reset();
  const consumer = log.consumer({
    topics: [topic],
    group: `billing-${testCount}`,
    from: "earliest",
  });
  return { log, topic, consumer, producer: log.producer(), queue: log.queue({ name }) };
}

const spans = () => exporter.getFinishedSpans();
const named = (name: string) => spans().filter((span) => span.name === name);
const activeTrace = () => trace.getActiveSpan()?.spanContext().traceId;

function inRequest<T>(work: () => Promise<T>): Promise<T> {
  return trace
    .getTracer("test")
    .startActiveSpan("request", (span) => work().finally(() => span.end()));
}

/** The names from the root down to a span, with "!" for a failure. */
function pathOf(spanId: string | undefined): string {
  const span = spans().find((each) => each.spanContext().spanId === spanId);
  if (span === undefined) return "?";
  const name =
    span.name.replace(/-\d+/, "") + (span.status.code === SpanStatusCode.ERROR ? "!" : "");
  return span.parentSpanContext ? `${pathOf(span.parentSpanContext.spanId)} > ${name}` : name;
}

const paths = () =>
  spans()
    .map((span) => pathOf(span.spanContext().spanId))
    .toSorted();

async function stored(log: Stratalog, topic: string) {
  const records = [];
  for await (const record of log.replay({ topic })) records.push(record);
  return records;
}

/** The span that each stored record names in its header. */
async function origins(log: Stratalog, topic: string) {
  return (await stored(log, topic)).map((record) =>
    pathOf(record.header("traceparent")?.split("-")[2]),
  );
}

it("one trace runs from a send through a group's handler to a job and its retry", async () => {
  const { topic, producer, consumer, queue } = await setUp();
  const tenants: unknown[] = [];
  void consumer.run({ handler: () => queue.add({ value: "invoice", backoffMs: 1 }) });
  await queue.work({
    handler(job) {
      tenants.push(propagation.getActiveBaggage()?.getEntry("tenant")?.value);
      if (job.attempt === 1) throw new TypeError("busy");
    },
  });
  const baggage = propagation.createBaggage({ tenant: { value: "acme" } });
  await context.with(propagation.setBaggage(context.active(), baggage), () =>
    inRequest(() => producer.send({ topic, value: "order" })),
  );

  await expect
    .poll(paths)
    .toEqual([
      "request",
      "request > send orders",
      "request > send orders > process orders",
      "request > send orders > process orders > send mail",
      "request > send orders > process orders > send mail > process mail",
      "request > send orders > process orders > send mail > process mail!",
    ]);
  expect(new Set(spans().map((span) => span.spanContext().traceId)).size).toBe(1);
  expect(tenants).toEqual(["acme", "acme"]);
  expect(named(`send ${topic}`)).toMatchObject([
    { kind: SpanKind.PRODUCER, attributes: { "messaging.stratalog.offset": 0 } },
  ]);
  const [handled] = named(`process ${topic}`);
  expect(handled?.kind).toBe(SpanKind.CONSUMER);
  expect(handled?.attributes).toStrictEqual({
    "server.address": "127.0.0.1",
    "server.port": Number(cluster.addresses[0]?.split(":")[1]),
    "messaging.system": "stratalog",
    "messaging.operation.name": "process",
    "messaging.operation.type": "process",
    "messaging.client.id": "stratalog-client",
    "messaging.destination.name": topic,
    "messaging.destination.partition.id": "0",
    "messaging.consumer.group.name": `billing-${testCount}`,
    "messaging.stratalog.attempt": 1,
    "messaging.stratalog.offset": 0,
  });
  expect(named(`process ${queue.name}`)).toMatchObject([
    { attributes: { "error.type": "TypeError" }, events: [{ name: "exception" }] },
    { attributes: { "messaging.stratalog.attempt": 2 } },
  ]);
});

it("concurrent writers and handlers never see each other's context", async () => {
  const { topic, producer, consumer, queue } = await setUp();
  const write = () => {
    const value = activeTrace();
    return Promise.all([
      producer.send({ topic, value }),
      queue.add({ value }),
      producer.transaction((tx) =>
        Promise.all([tx.send({ topic, value }), tx.add(queue, { value })]),
      ),
    ]);
  };
  await Promise.all(Array.from({ length: 5 }, () => inRequest(write)));
  const allRun = Promise.withResolvers<void>();
  const seen: unknown[][] = [];
  let runningCount = 0;
  const handler = async (record: { text(): string | null }) => {
    const before = activeTrace();
    if (++runningCount === 20) allRun.resolve();
    await allRun.promise;
    seen.push([record.text(), before, activeTrace()]);
  };
  void consumer.run({ handler, concurrency: 10, orderBy: "none" });
  await queue.work({ handler, concurrency: 10 });

  await expect.poll(() => seen).toHaveLength(20);
  expect(seen).toEqual(seen.map(([id]) => [id, id, id]));
});

it("every kind of write stores the context of its span", async () => {
  const { log, topic, producer, queue } = await setUp();
  const records = [{ key: "k", value: 1 }];
  await log
    .admin()
    .createTopic({ name: "bank", partitions: 1, keyIndex: true, deduplication: true });
  const stream = log.stream({ topic: "bank" });
  await inRequest(async () => {
    await producer.append({ topic, partition: 0, expectedOffset: 0, records });
    await producer.sendBatch({ topic, records });
    await stream.append("a", [1]);
    const command = { initial: 0, fold: () => 0, decide: () => [2] };
    const from = await stream.update("a", command);
    await stream.update("a", { ...command, from, id: "unknown", decide: () => [] });
    await stream.delete("a");
    await log.updateStreams((tx) => tx.append(stream, "b", [3]));
    await producer.enqueue({ topic, key: "k", value: 1 });
    await producer.flush();
    await producer.transaction((tx) => tx.sendBatch({ topic, records }));
    await queue.addBatch(records);
  });
  await expect
    .poll(() => origins(log, topic))
    .toEqual([
      "request > send orders",
      "request > send orders",
      "request > create orders",
      "request > transaction > send orders",
    ]);
  expect(await origins(log, queue.name)).toEqual(["request > send mail"]);
  expect(await origins(log, "bank")).toEqual([
    ...[1, 2, 3].map(() => "request > send bank"),
    "request > transaction > send bank",
  ]);
  expect(paths().join()).not.toContain("!");
  expect(records).toEqual([{ key: "k", value: 1 }]);
});

it("the results and dead letters of a transform stay in the traces of their records", async () => {
  const { log, topic, producer, consumer, queue } = await setUp();
  await producer.send({ topic, value: "bad" });
  await inRequest(() => producer.send({ topic, value: "good" }));
  void consumer.transform({
    retry: { attempts: 1 },
    deadLetter: {},
    async handler(record) {
      await Promise.resolve();
      if (record.text() === "bad") throw new Error("bad");
      return { topic: queue.name, value: "result" };
    },
  });
  await expect
    .poll(() => origins(log, queue.name))
    .toEqual(["request > send orders > process orders > create mail"]);
  await expect.poll(() => origins(log, `${topic}.dlq`)).toEqual(["send orders"]);
});

it("a timeout, a dead letter and job.fail show in the trace", async () => {
  const { log, topic, producer, consumer, queue } = await setUp();
  const hang = () => new Promise(() => {});
  await producer.send({ topic, value: "hang" });
  await queue.addBatch([{ value: "hang" }, { value: "fail" }], { attempts: 1 });
  void consumer.run({ handler: hang, timeoutMs: 20, retry: { attempts: 1 }, deadLetter: {} });
  await queue.work({
    handler: (job) => (job.text() === "hang" ? hang() : void job.fail("no")),
    timeoutMs: 20,
  });
  await expect
    .poll(paths)
    .toEqual([
      "send mail",
      "send mail > process mail!",
      "send mail > process mail!",
      "send orders",
      "send orders > process orders!",
      "send orders > send orders.dlq",
    ]);
  expect(await origins(log, `${topic}.dlq`)).toEqual(["send orders"]);
});

it("process continues the trace of one record, and links to those of an array", async () => {
  const { log, topic, producer } = await setUp();
  await producer.send({ topic, value: 1 });
  await producer.sendBatch({ topic, records: [{ value: 2 }, { value: 3 }] });
  const sent = spans().map((span) => span.spanContext().traceId);
  const records = await stored(log, topic);
  expect(await telemetry.process(records[0]!, activeTrace)).toBe(sent[0]);
  expect(sent).not.toContain(await telemetry.process(records, activeTrace));
  expect(
    spans()
      .at(-1)
      ?.links.map((link) => link.context.traceId),
  ).toEqual(sent);
  await expect(telemetry.process({} as never, activeTrace)).rejects.toThrow("[...batch]");
});

it.each([{}, { telemetry }])(
  "tracing does not change what is stored or refused (%#)",
  async (options) => {
    const { log, topic, producer } = await setUp(options);
    const headers = { tenant: "acme" };
    for (const call of [
      () => producer.send({ topic, value: 1 }, { headers } as never),
      () => producer.sendBatch({ topic, records: [{ value: 1 }], headers } as never),
      () => producer.send({ topic, value: 1, headers: new Map([["a", "b"]]) as never }),
      () => producer.send({ topic, value: undefined }),
      () => producer.sendBatch({ topic } as never),
    ]) {
      await expect(call()).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    }
    await inRequest(() => producer.send(Object.create({ topic, value: "inherited", headers })));
    const [record] = await stored(log, topic);
    expect([record?.text(), record?.header("tenant")]).toEqual(["inherited", "acme"]);
    expect(record?.headers).toHaveLength("telemetry" in options ? 2 : 1);
  },
);

it("telemetry that throws costs a warning, and no job", async () => {
  const seen: unknown[] = [];
  const startSpan = () => {
    throw new Error("broken");
  };
  const logger = { ...silentLogger, warn: (_: object, text: string) => void seen.push(text) };
  const { queue } = await setUp({ telemetry: { startSpan }, logger });
  await queue.add({ value: "job" });
  await queue.work({ handler: (job) => seen.push(job.text()) });
  await expect.poll(() => seen).toContain("job");
  expect(seen).toContain("the telemetry threw, so traces are incomplete: broken");
});

it.each([
  ["run", {}],
  ["transform", {}],
  ["work", {}],
  ["run", { telemetry }],
  ["work", { telemetry }],
] as const)(
  "what a handler of %s sets with enterWith stays in its call (%#)",
  async (call, options) => {
    const { topic, producer, consumer, queue } = await setUp(options);
    const storage = new AsyncLocalStorage<string | null>();
    onTestFinished(() => storage.disable());
    const records = ["sync", "async", "async", "sync", "sync"].map((value) => ({ value }));
    await Promise.all([producer.sendBatch({ topic, records }), queue.addBatch(records)]);
    const seen: unknown[] = [];
    const note = () => void seen.push(storage.getStore());
    const handler = (record: { text(): string | null }) => {
      note();
      storage.enterWith(record.text());
      return record.text() === "sync" ? note() : Promise.resolve().then(note);
    };
    storage.run(
      "start",
      () => void (call === "work" ? queue.work({ handler }) : consumer[call]({ handler })),
    );
    await expect.poll(() => seen).toHaveLength(10);
    expect(seen).toEqual(records.flatMap(({ value }) => ["start", value]));
  },
);

it("onError starts in the context in which its worker was started", async () => {
  const { queue } = await setUp({});
  const storage = new AsyncLocalStorage<string>();
  onTestFinished(() => storage.disable());
  await queue.addBatch([{ value: 1 }, { value: 2 }, { value: 3 }]);
  const seen: unknown[] = [];
  const handler = (job) => {
    storage.enterWith("handler");
    return job.fail("broken");
  };
  const onError = () => {
    seen.push(storage.getStore());
    storage.enterWith("onError");
  };
  await storage.run("start", () => queue.work({ handler, onError }));
  await expect.poll(() => seen).toEqual(["start", "start", "start"]);
});

it("the SDK's bundle does not load the peer, and its adapter fits the test cluster's", async () => {
  const program = `(async () => {
    require("@stratalog/client");
    console.log(Object.keys(require.cache).filter((path) => path.includes("@opentelemetry")).length);
    new (require("@opentelemetry/sdk-trace-node").NodeTracerProvider)().register();
    const { openTelemetry } = await import("@stratalog/client/opentelemetry");
    const cluster = await require("@stratalog/testing").startTestCluster();
    const log = cluster.connect({ telemetry: openTelemetry() });
    await log.admin().createTopic({ name: "t", partitions: 1 });
    await log.producer().send({ topic: "t", value: 1 });
    for await (const record of log.replay({ topic: "t" })) console.log(record.header("traceparent"));
    await log.close();
    await cluster[Symbol.asyncDispose]();
  })()`;
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", program], {
    cwd: import.meta.dirname,
  });
  expect(stdout).toMatch(/^0\n00-\w{32}-\w{16}-01\n$/);
});

it("exports no key or value that an error of the SDK quotes", async () => {
  const { log, topic, producer } = await setUp();
  const secret = "x\n  at SECRET";
  await log.admin().createTopic({ name: "people", config: { "index.keys": "true" } });
  await producer.send({ topic, value: secret });
  const { value: record } = await log.replay({ topic })[Symbol.asyncIterator]().next();
  const parse = async () => record.json();
  const wrap = (cause) => Promise.reject(new Error(`no order: ${cause.message}`, { cause }));
  exporter.reset();
  for (const call of [
    () => telemetry.process(record, parse),
    () => telemetry.process(record, () => parse().catch(wrap)),
    () => producer.send({ topic, value: { [secret]: Number.NaN } }),
    () => log.stream({ topic: "people" }).append(secret, [1], { expected: 5n }),
    () => telemetry.process(record, () => Promise.reject(new Error("the bank is closed"))),
  ]) {
    await expect(call()).rejects.toThrow();
  }
  expect(spans().map(({ status }) => status.message)).toEqual([
    ...Array(3).fill("SERDE_FAILED"),
    "WRONG_EXPECTED_REVISION",
    "the bank is closed",
  ]);
  const exported = JSON.stringify(spans().map(({ attributes, events }) => [attributes, events]));
  expect(exported).not.toContain("SECRET");
  expect(exported).toContain("at parseJson");
});
