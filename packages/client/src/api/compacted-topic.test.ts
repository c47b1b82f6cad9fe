// Every way to read a partition from which compaction has removed records.
import { encodeUtf8 } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { BatchBuilder, emptiedBatch, patchProducer } from "@stratalog/record-batch";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { FakePartition } from "../testing/fake-partition.ts";
import { FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "./consumer.ts";
import { MemorySnapshotStore } from "../views/snapshot-store.ts";

let orders: FakeOrders;
let partition: FakePartition;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  partition = orders.cluster.partition("orders", 0);
});

afterEach(() => orders.stop());

/** Appends batches such as "a1 b": key a has the value 1, and key b is deleted. */
function append(...batches: readonly string[]): void {
  for (const batch of batches) {
    const builder = new BatchBuilder();
    for (const word of batch.split(" ")) {
      const value = word.length > 1 ? encodeUtf8(word.slice(1)) : null;
      builder.append({ key: encodeUtf8(word.charAt(0)), value, timestampMs: 1 });
    }
    partition.append(builder.build(), undefined);
  }
}

describe("holes, thinned batches, an empty one and Kafka's delete horizon", () => {
  beforeEach(() => {
    append("x1 x2", "x3 a1 x4 b1 x5", "x6", "x7 x8");
    const empty = emptiedBatch(partition.batches[0]!);
    partition.compact("keep");
    const thinned = partition.batches[0]!;
    thinned[22] = 0x40;
    // Computes the checksum again.
    patchProducer(thinned, {});
    partition.batches.unshift(empty);
  });

  test("leave a replay exact batches, wherever it begins and ends", async () => {
    for (let from = 0; from <= 10; from++) {
      for (const to of [from + 2, 10]) {
        const range = { from: { offset: from }, to: { offset: to } };
        const replay = orders.log.replay({ topic: "orders", partitions: [0], ...range });
        const seen: bigint[] = [];
        for await (const batch of replay.batches()) {
          const offsets = [...batch].map(({ offset }) => offset);
          const extent = [batch.firstOffset, batch.endOffset - 1n, batch.count];
          expect(extent).toEqual([offsets[0], offsets.at(-1), offsets.length]);
          seen.push(...offsets);
        }
        expect(seen).toEqual([3n, 5n, 9n].filter((offset) => offset >= from && offset < to));
      }
    }
  });

  type Read = (consumer: Consumer, see: (record: ConsumedRecord) => void) => Promise<void>;
  const ways: Record<string, Read> = {
    async records(consumer, see) {
      for await (const record of consumer) see(record);
    },
    async batches(consumer, see) {
      for await (const batch of consumer.batches()) for (const record of batch) see(record);
    },
    run: (consumer, see) => consumer.run({ handler: see }),
  };

  test.each(Object.entries(ways))("let a group reach the end by %s", async (_way, read) => {
    const consumer = orders.member();
    const seen: number[] = [];
    const reading = read(consumer, ({ position }) => void seen.push(position));
    await until(() => orders.storedOf(0) === 10);
    expect(seen).toEqual([3, 5, 9]);
    await consumer.close();
    await reading;
  });
});

describe("a view of a compacted topic", () => {
  const latest = {
    topic: "orders",
    fold: (_state: string | undefined, record: ConsumedRecord) => record.text() ?? undefined,
  };

  /** Runs `change` after the end of a pass is fixed and before its first read, `count` times. */
  function beforePasses(count: number, change: () => void) {
    let leftCount = count;
    return ({ done }: { readonly done: bigint }): void => {
      if (done === 0n && leftCount-- > 0) change();
    };
  }

  test("has a key whose record is replaced beyond the end while it is read", async () => {
    append("a1 b1");
    const onProgress = beforePasses(2, () => {
      append("a2");
      partition.compact("keep");
    });
    const view = await orders.log.materialize({ ...latest, onProgress });
    expect(Object.fromEntries(view)).toEqual({ a: "2", b: "1" });
  });

  test.each([
    ["keep", 2],
    ["remove", 0],
  ] as const)("loses a key deleted since its snapshot; tombstones: %s", async (kept, resumed) => {
    const options = { ...latest, name: "view", store: new MemorySnapshotStore(), snapshotEvery: 1 };
    append("a1 b1");
    await orders.log.materialize(options);
    append("a c1");
    partition.compact(kept);
    for (const resumedKeys of [resumed, 2]) {
      const view = await orders.log.materialize(options);
      expect(Object.fromEntries(view)).toEqual({ b: "1", c: "1" });
      expect(view.resumedKeys).toBe(resumedKeys);
    }
  });

  test("keeps its states while it is folded again", async () => {
    append("a1 b1");
    let check = (): void => {};
    const view = await orders.log.materialize({ ...latest, onProgress: () => check() });
    const seen = new Set<string | undefined>();
    check = () => void seen.add(view.get("b"));
    append("a c1");
    partition.compact("remove");
    await view.refresh();
    expect([...seen, view.get("a")]).toEqual(["1", undefined]);
  });

  test("ends at an offset only if compaction has not passed it", async () => {
    append("a1 a2");
    partition.compact("keep");
    append("a3 a4");
    const upTo = (offset: number) => orders.log.materialize({ ...latest, to: { offset } });
    await expect(upTo(1)).rejects.toThrow("its state at 1 is gone");
    expect((await upTo(3)).get("a")).toBe("3");
  });

  test.each([
    ["remove", "delete.retention.ms"],
    ["keep", "min.compaction.lag.ms"],
  ] as const)("fails when it is always overtaken; tombstones: %s", async (kept, setting) => {
    append("a1");
    const onProgress = beforePasses(Number.POSITIVE_INFINITY, () => {
      append("a b1");
      partition.compact(kept);
    });
    const view = orders.log.materialize({ ...latest, onProgress });
    await expect(view).rejects.toThrow(`raise ${setting}`);
  });
});
