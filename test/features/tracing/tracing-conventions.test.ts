// What OpenTelemetry's conventions and its other instrumentations expect of the SDK's spans.
import { createRequire } from "node:module";
import { context, propagation, trace } from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { openTelemetry } from "@stratalog/client/opentelemetry";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";

const exporter = new InMemorySpanExporter();
const telemetry = openTelemetry();
const TRACE = "0af7651916cd43dd8448eb211c80319c";
const SPAN = "b7ad6b7169203331";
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

async function setUp() {
  const log = cluster.connect({ telemetry });
  onTestFinished(() => log.close());
  const topic = `orders-${++testCount}`;
  await log.admin().createTopic({ name: topic, partitions: 1, deduplication: true });
  exporter.reset();
  const stored = async () => {
    const records = [];
    for await (const record of log.replay({ topic })) records.push(record);
    return records;
  };
  return { log, topic, stored, producer: log.producer() };
}

const spans = () => exporter.getFinishedSpans();

it("the sender's context replaces an invalid traceparent and its tracestate", async () => {
  const { topic, producer, stored } = await setUp();
  const invalid = [
    "",
    null,
    "nonsense",
    `00-${"0".repeat(32)}-${SPAN}-01`,
    `00-${TRACE}-${"0".repeat(16)}-01`,
    `00-${TRACE}-${SPAN}-01-more`,
    `ff-${TRACE}-${SPAN}-01`,
  ];
  const records = invalid.map((traceparent) => ({
    value: 1,
    headers: { traceparent, tracestate: "old=1", tenant: "acme" },
  }));
  await producer.sendBatch({ topic, records });

  const { traceId, spanId } = spans()[0].spanContext();
  const headersOf = (record) => record.headers.map(({ key }) => [key, record.header(key)]);
  expect((await stored()).map(headersOf)).toEqual(
    invalid.map(() => [
      ["traceparent", `00-${traceId}-${spanId}-01`],
      ["tenant", "acme"],
    ]),
  );
});

it("a valid traceparent stays, also as bytes or in a later version", async () => {
  const { topic, producer, stored } = await setUp();
  const valid = [Buffer.from(`00-${TRACE}-${SPAN}-00`), `01-${TRACE}-${SPAN}-01-more`];
  const records = valid.map((traceparent) => ({ value: 1, headers: { traceparent } }));
  await producer.sendBatch({ topic, records });
  expect((await stored()).map((record) => record.header("traceparent"))).toEqual(valid.map(String));
});

it("a handler continues a record's own trace, or starts one if that is invalid", async () => {
  const { log, topic, producer } = await setUp();
  await producer.send({ topic, value: 1, headers: { traceparent: `00-${TRACE}-${SPAN}-01` } });
  expect(spans()).toMatchObject([{ links: [{ context: { spanId: SPAN } }] }]);
  const untraced = cluster.connect();
  onTestFinished(() => untraced.close());
  const records = ["nonsense", null].map((traceparent) => ({ value: 1, headers: { traceparent } }));
  await untraced.producer().sendBatch({ topic, records });
  exporter.reset();

  const consumer = log.consumer({ topics: [topic], group: topic, from: "earliest" });
  trace.getTracer("test").startActiveSpan("start", () => void consumer.run({ handler() {} }));
  await expect
    .poll(() => spans().map((span) => span.parentSpanContext?.spanId))
    .toEqual([SPAN, undefined, undefined]);
});

it("the span of a single record has its message id", async () => {
  const { log, topic, producer, stored } = await setUp();
  const records = ["c", "d"].map((id) => ({ value: 1, id }));
  await producer.send({ topic, value: 1, id: "a" });
  await producer.sendBatch({ topic, records: [{ value: 1, id: "b" }] });
  await producer.sendBatch({ topic, records });
  await producer.enqueue({ topic, value: 1, id: "e" });
  await producer.send({ topic, value: 1 });
  await telemetry.process((await stored())[0], () => {});
  void log.consumer({ topics: [topic], group: topic, from: "earliest" }).run({ handler() {} });

  await expect
    .poll(() => spans().map(({ attributes }) => attributes["messaging.message.id"] ?? "-"))
    .toEqual(["a", "b", "-", "e", "-", "a", "a", "b", "c", "d", "e", "-"]);
});

it("gRPC calls are traced only inside a span that is still running", async () => {
  // OpenTelemetry's instrumentation of gRPC wraps the same method in a span.
  const sdk = createRequire(new URL("../../../packages/client/package.json", import.meta.url));
  const { prototype } = sdk("@grpc/grpc-js").Client;
  const { makeUnaryRequest } = prototype;
  const tracer = trace.getTracer("test");
  const { log, topic } = await setUp();
  const spy = vi.spyOn(prototype, "makeUnaryRequest").mockImplementation(function (...args) {
    tracer.startSpan(args[0].split("/").at(-1)).end();
    return makeUnaryRequest.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
  const create = (name: string) => log.admin().createTopic({ name: `${topic}-${name}` });
  const request = tracer.startSpan("request");
  const inRequest = trace.setSpan(context.active(), request);

  await create("outside");
  expect(spans()).toEqual([]);
  await context.with(inRequest, () => create("inside"));
  request.end();
  await context.with(inRequest, () => create("after"));

  const created = spans().filter(({ name }) => name.startsWith("CreateTopic"));
  expect(created.map((span) => span.parentSpanContext)).toEqual([request.spanContext()]);
});
