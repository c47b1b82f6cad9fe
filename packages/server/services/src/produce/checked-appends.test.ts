import { CodedError, encodeUtf8 } from "@stratalog/base";
import { openLeader, testBatch } from "@stratalog/partition/testing";
import { BatchBuilder, batchTasks, compressBatch } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { CheckedAppends } from "./checked-appends.ts";

const request = { topic: "prices", acks: "none", timeoutMs: 1_000 } as const;
const KEYS = { needsKeys: true };

function batchOf(...keys: readonly (string | null)[]): Uint8Array {
  const builder = new BatchBuilder();
  const value = new Uint8Array(200);
  for (const key of keys) {
    builder.append({ key: key === null ? null : encodeUtf8(key), value, timestampMs: 1 });
  }
  return builder.build();
}

describe("appends to a compacted topic", () => {
  it.each(["none", "gzip", "zstd"] as const)("need keys, in %s", async (compression) => {
    const { replica } = await openLeader();
    const append = async (plain: Uint8Array) => {
      const batch = await compressBatch(plain, compression);
      return await new CheckedAppends(batchTasks).append(replica, { ...request, batch }, KEYS);
    };
    await expect(append(batchOf("a", null, "b", null))).rejects.toMatchObject({
      code: "INVALID_REQUEST",
      details: { keylessCount: 2, recordIndex: 1 },
    });
    await expect(append(batchOf("a", ""))).resolves.toMatchObject({ baseOffset: 0 });
  });

  it("keep their order behind a batch that is being checked", async () => {
    const { replica } = await openLeader();
    const gate = Promise.withResolvers<void>();
    const appends = new CheckedAppends({
      inspectRecords: (batch, rules) =>
        gate.promise.then(() => batchTasks.inspectRecords(batch, rules)),
    });
    const compressed = await compressBatch(batchOf("a"), "gzip");
    const results = Promise.all([
      appends.append(replica, { ...request, batch: compressed }, KEYS),
      appends.append(replica, { ...request, batch: batchOf("b") }, KEYS),
      appends.append(replica, { ...request, batch: batchOf(null) }),
    ]);
    gate.resolve();
    expect((await results).map(({ baseOffset }) => baseOffset)).toEqual([0, 1, 2]);
  });

  it("fail at once when the thread does", async () => {
    const { replica } = await openLeader();
    const ended = new CodedError("THROTTLED", "the thread ended");
    const appends = new CheckedAppends({ inspectRecords: () => Promise.reject(ended) });
    const batch = await compressBatch(batchOf("a"), "gzip");
    const append = appends.append(replica, { ...request, batch, waitsForRoom: true }, KEYS);
    await expect(append).rejects.toBe(ended);
  });

  it("answer the retry of a batch that was stored before the topic needed keys", async () => {
    const { replica, raft } = await openLeader();
    const append = (needsKeys: boolean) => {
      const batch = testBatch({ producer: { id: 7, epoch: 0, sequence: 0 } });
      const idempotent = { ...request, acks: "all", batch } as const;
      return new CheckedAppends(batchTasks).append(
        replica,
        idempotent,
        needsKeys ? KEYS : undefined,
      );
    };
    const first = append(false);
    raft.commit();
    await first;
    await expect(append(true)).resolves.toMatchObject({ baseOffset: 0, duplicate: true });
  });

  it("are refused when they are cut off anywhere", async () => {
    const { replica } = await openLeader();
    const appends = new CheckedAppends(batchTasks);
    for (const whole of [batchOf("a"), await compressBatch(batchOf("a"), "gzip")]) {
      for (let length = 0; length < whole.length; length++) {
        const append = appends.append(replica, { ...request, batch: whole.slice(0, length) }, KEYS);
        await expect(append).rejects.toMatchObject({ code: "CORRUPT_BATCH" });
      }
    }
  });
});
