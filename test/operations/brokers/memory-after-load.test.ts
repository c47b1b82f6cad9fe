import { readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { residentMemoryOf } from "../../kit/observers/resident-memory.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const canTrim = isBuiltin("node:ffi") && "glibcVersionRuntime" in process.report.getReport().header;

it.runIf(canTrim)(
  "a broker gives back the memory that a load took, and prints no warning",
  async () => {
    const cluster = await ProcessCluster.create({ brokers: 1 });
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    const broker = cluster.broker(1);
    broker.optimize();
    await broker.start();
    const log = connect({ brokers: cluster.addresses });
    onTestFinished(() => log.close());
    await log.admin().createTopic({ name: "events", partitions: 1 });
    const residentMib = () => residentMemoryOf(broker.pid).nowMib;
    const startMib = residentMib();

    const records = Array.from({ length: 100 }, () => ({ value: Buffer.alloc(10_000, "x") }));
    const producer = log.producer();
    for (let count = 0; count < 200; count++) {
      await producer.sendBatch({ topic: "events", records });
    }
    // The tail cache alone holds 64 MiB now.
    expect(residentMib() - startMib).toBeGreaterThan(40);

    await eventually(
      () => `about the ${startMib} MiB of the start, and not ${residentMib()}`,
      () => residentMib() < startMib + 25,
      { pollMs: 500 },
    );
    await producer.send({ topic: "events", value: "it still works" });
    expect(readFileSync(broker.logPath, "utf8")).not.toContain("Warning");
  },
);
