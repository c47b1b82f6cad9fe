import { callUnary, createServiceClient } from "@stratalog/protocol";
import { patchProducer } from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { strata } from "../../kit/strata/strata-process.ts";

const TOPIC = "orders";

/** Stores a batch as a producer of another make does. */
async function store(address: string, batch: Uint8Array): Promise<void> {
  const client = createServiceClient("ProduceService", { address });
  const stream = client.produceStream();
  const answer = new Promise<string | undefined>((resolve, reject) => {
    stream.on("data", ({ results }) => resolve(results[0]?.error?.message));
    stream.on("error", reject);
  });
  stream.write({ appends: [{ correlation: 1, topic: TOPIC, batch }] });
  expect(await answer).toBeUndefined();
  stream.end();
  client.close();
}

/** What `strata replay` prints, and its error. */
async function replay(address: string) {
  const { stdout, stderr } = await strata(["replay", TOPIC, "--brokers", address]);
  return { lines: stdout.split("\n").slice(0, -1), stderr };
}

describe("batches in snappy and lz4", () => {
  it("are read up to a damaged one", async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    await cluster.startAll();
    const [address = ""] = cluster.addresses;
    const admin = createServiceClient("AdminService", { address });
    const topic = { name: TOPIC, partitionCount: 1 };
    await callUnary(admin.createTopic.bind(admin), topic, { deadlineMs: Date.now() + 30_000 });
    admin.close();
    for (const { bytes } of FOREIGN_BATCHES) {
      const batch = bytes.slice();
      // Several of them have the same producer and sequence.
      patchProducer(batch, {});
      await store(address, batch);
    }
    const lines = FOREIGN_BATCHES.flatMap(({ records }) =>
      records.map(({ key, value }) => `${key}\t${value}`),
    );
    expect(await replay(address)).toEqual({ lines, stderr: "" });
    const damaged = FOREIGN_BATCHES.find(({ compression }) => compression === "lz4")!.bytes.slice();
    damaged.fill(0, 61, 65);
    // Computes the checksum again: the damage is older than the batch.
    patchProducer(damaged, {});
    await store(address, damaged);
    expect(await replay(address)).toEqual({
      lines,
      stderr: expect.stringContaining("CORRUPT_BATCH"),
    });
  });
});
