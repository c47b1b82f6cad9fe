import { context, propagation, trace } from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { openTelemetry } from "@stratalog/client/opentelemetry";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, expect, test } from "vitest";

const exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();

test("a job runs in the trace that added it", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ telemetry: openTelemetry() });
  await log.admin().createQueue({ name: "mail", partitions: 1 });
  const queue = log.queue({ name: "mail" });

  await queue.add({ value: "Welcome" });
  await queue.work({ handler: () => {} });

  await expect.poll(() => exporter.getFinishedSpans()).toHaveLength(2);
  const [added, handled] = exporter.getFinishedSpans();
  expect(handled?.parentSpanContext?.spanId).toBe(added?.spanContext().spanId);
});

afterAll(() => {
  for (const api of [trace, context, propagation]) api.disable();
});
