import { CodedError, decodeUtf8 } from "@stratalog/base";
import { openLeader, type ReplicaHarness, testBatch } from "@stratalog/partition/testing";
import {
  batchTasks,
  COMPRESSIONS,
  compressionTypeOf,
  decodeBatch,
  FIRST_COMPRESSIONS,
  patchProducer,
} from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { describe, expect, it } from "vitest";
import { noServiceMetrics } from "../testing/no-service-metrics.ts";
import { RecodedReads } from "./recoded-reads.ts";

const MIB = 1024 * 1024;
const { signal } = new AbortController();
const first = { compressions: FIRST_COMPRESSIONS, plainBytesMax: MIB, maxBytes: MIB, signal };

/** A partition with one uncompressed batch, and then one of each foreign kind. */
async function foreignPartition(): Promise<ReplicaHarness> {
  const harness = await openLeader();
  for (const { bytes } of [{ bytes: testBatch({ values: ["plain"] }) }, ...FOREIGN_BATCHES]) {
    const batch = bytes.slice();
    // Several of them have the same producer and sequence.
    patchProducer(batch, {});
    const stored = harness.replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    harness.raft.commit();
    await stored;
  }
  return harness;
}

function valuesOf(batches: readonly Uint8Array[]): readonly string[] {
  return batches.flatMap((batch) =>
    [...decodeBatch(batch)].map(({ value }) => decodeUtf8(value ?? new Uint8Array(0))),
  );
}

const expected = [
  "plain",
  ...FOREIGN_BATCHES.flatMap(({ records }) => records.map((r) => r.value)),
];

describe("reads for clients that do not know every codec", () => {
  it("pass as they are, at once, to clients that know the codecs", async () => {
    const { replica } = await foreignPartition();
    const reads = new RecodedReads(noServiceMetrics, {
      ...batchTasks,
      recode: () => Promise.reject(new Error("not needed")),
    });
    const all = reads.read(replica, { ...first, offset: 0, compressions: COMPRESSIONS });
    expect(all).not.toBeInstanceOf(Promise);
    expect(all).toEqual(replica.read({ offset: 0, maxBytes: MIB }));
    // The first batch alone is uncompressed.
    expect(reads.read(replica, { ...first, offset: 0, maxBytes: 1 })).not.toBeInstanceOf(Promise);
  });

  it("are the same when the unknown codec is in the middle of joined batches", async () => {
    const { replica, log } = await foreignPartition();
    log.readMode = "later";
    const reads = new RecodedReads(noServiceMetrics, batchTasks);
    const separate = await reads.read(replica, { ...first, offset: 0 });
    expect(await reads.read(replica, { ...first, offset: 0, mayJoin: true })).toEqual(separate);
  });

  it("have all records, in codecs that the client knows", async () => {
    const { replica } = await foreignPartition();
    const reads = new RecodedReads(noServiceMetrics, batchTasks);
    const result = await reads.read(replica, { ...first, offset: 0 });
    expect(valuesOf(result.batches)).toEqual(expected);
    expect(new Set(result.batches.map((batch) => compressionTypeOf(batch, 0)))).toEqual(
      new Set(["none"]),
    );
    expect(result).toMatchObject({
      bytes: result.batches.reduce((sum, batch) => sum + batch.length, 0),
      nextOffset: replica.highWatermark,
    });
  });

  it("end where the larger records have no more room, and go on there", async () => {
    const { replica } = await foreignPartition();
    const reads = new RecodedReads(noServiceMetrics, batchTasks);
    const values: string[] = [];
    let count = 0;
    for (let offset = 0; offset < replica.highWatermark; count++) {
      const result = await reads.read(replica, { ...first, offset, maxBytes: 10_000 });
      const [last = 0] = result.batches.map((batch) => batch.length).slice(-1);
      expect(result.bytes - last).toBeLessThan(10_000);
      expect(result.hasMore).toBe(result.nextOffset < replica.highWatermark);
      values.push(...valuesOf(result.batches));
      offset = result.nextOffset;
    }
    expect(values).toEqual(expected);
    expect(count).toBeGreaterThan(2);
  });

  it("take turns, also after one that failed", async () => {
    const { replica } = await foreignPartition();
    const gate = Promise.withResolvers<void>();
    let running = 0;
    let runningMax = 0;
    let count = 0;
    const reads = new RecodedReads(noServiceMetrics, {
      ...batchTasks,
      recode: async (batch, plainBytesMax) => {
        runningMax = Math.max(runningMax, ++running);
        await gate.promise;
        running--;
        if (++count === 1) throw new CodedError("THROTTLED", "no memory");
        return batchTasks.recode(batch, plainBytesMax);
      },
    });
    const results = [1, 1, 1].map((offset) =>
      Promise.resolve(reads.read(replica, { ...first, offset })),
    );
    gate.resolve();
    const settled = await Promise.allSettled(results);
    expect(settled.map(({ status }) => status)).toEqual(["rejected", "fulfilled", "fulfilled"]);
    expect(runningMax).toBe(1);
  });

  it("are refused when too many wait, and pass over clients that have gone", async () => {
    const { replica } = await foreignPartition();
    let count = 0;
    const reads = new RecodedReads(noServiceMetrics, {
      ...batchTasks,
      recode: (batch, plainBytesMax) => {
        count++;
        return batchTasks.recode(batch, plainBytesMax);
      },
    });
    const leaving = new AbortController();
    const request = { ...first, offset: 1, maxBytes: 1, signal: leaving.signal };
    const results = Array.from({ length: 1_001 }, () =>
      Promise.resolve(reads.read(replica, request)),
    );
    const last = expect(results.pop()).rejects.toMatchObject({ code: "THROTTLED" });
    leaving.abort();
    await last;
    for (const result of results) await expect(result).rejects.toMatchObject({ code: "ABORTED" });
    expect(count).toBe(0);
    await expect(reads.read(replica, { ...request, signal })).resolves.toMatchObject({});
  });
});
