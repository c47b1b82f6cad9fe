import { expect, test, vi } from "vitest";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { PartitionPosition } from "./core/positions.ts";
import { UnpackLimit } from "./core/unpack-limit.ts";
import { WorkScheduler } from "./core/work-scheduler.ts";
import type { WorkOrder } from "./core/work-window.ts";
import type { FeedBatch } from "../fetch/feed-batch.ts";
import type { PartitionTable } from "./partition-table.ts";
import { type FillLevel, type HandledRecord, PartitionRun } from "./partition-run.ts";
import { pauseStuckPartitions } from "./stuck-partitions.ts";

/** A partition run with a window of four records and batches of three; counts the releases of each batch. */
function partitionRunOf(batchCount: number, order: WorkOrder = "key") {
  const position = new PartitionPosition({ topic: "t", partition: 0 }, 0, -1);
  const owned = new AbortController().signal;
  const limit = new UnpackLimit({
    budget: () => ({ commonBytes: 1, smallBytes: 1 }),
    partitionOf: () => undefined,
    hasIdleHandler: () => true,
    wouldHaveIdleHandler: () => true,
  });
  const partitionRun = new PartitionRun<string, string>({
    position,
    order,
    readAhead: 4,
    limit,
    owned,
  });
  const scheduler = new WorkScheduler<HandledRecord<string, string>>(2);
  const released = Array.from({ length: batchCount }, () => 0);
  for (let at = 0; at < batchCount; at++) {
    const from = at * 3;
    let next = from;
    const read = (): ConsumedRecord<string, string> | undefined => {
      if (next === from + 3) return undefined;
      const record = { position: next, keyText: () => `k${next % 2}` };
      next++;
      // A partition run only uses these two fields of a record.
      return record as unknown as ConsumedRecord<string, string>;
    };
    const batch = {
      from,
      end: from + 3,
      unpackedBytes: 0,
      reader: { next: read },
      isCurrent: () => true,
      markInUse: () => {},
      release: () => {
        released[at] = (released[at] ?? 0) + 1;
      },
    };
    // A partition run only uses these fields of a batch.
    partitionRun.addBatch(batch as unknown as FeedBatch<string, string>);
  }
  const fill = (level: FillLevel): void => {
    for (
      let work = partitionRun.admitNext(level);
      work !== undefined;
      work = partitionRun.admitNext(level)
    )
      scheduler.offer(work);
  };
  fill("needed");
  return { partitionRun, scheduler, released, fill };
}

test.each([
  { batchCount: 1, size: 3, isStuck: false },
  { batchCount: 3, size: 4, isStuck: true },
])(
  "a partition run that makes no progress is stuck only if its $batchCount batches overflow the window",
  ({ batchCount, size, isStuck }) => {
    const { partitionRun, fill } = partitionRunOf(batchCount, "partition");
    const { position } = partitionRun;
    const table = { positions: () => [position, position], get: () => position, pause: vi.fn() };
    const check = () =>
      pauseStuckPartitions([partitionRun], table as unknown as PartitionTable, () => fill("full"));
    check();
    expect(partitionRun.window.size).toBe(2);
    check();
    expect([partitionRun.window.size, partitionRun.isStuck]).toEqual([size, isStuck]);
  },
);

test("a batch is released once, after its last record", () => {
  const { partitionRun, scheduler, released } = partitionRunOf(1);
  for (let work = scheduler.next(); work !== undefined; work = scheduler.next()) {
    expect(released).toEqual([0]);
    const { batch } = work.item;
    scheduler.finish(work);
    partitionRun.finishRecord(batch);
  }
  expect(released).toEqual([1]);
  partitionRun.retire();
  expect(released).toEqual([1]);
});

test.each(["drain", "end"])(
  "a partition that goes gives all bytes back, of records that never ran too (%s)",
  (how) => {
    const { partitionRun, scheduler, released } = partitionRunOf(3);
    const running = [scheduler.next(), scheduler.next()];
    partitionRun.dropWaiting();
    if (how === "drain") partitionRun.window.close();
    else partitionRun.window.abandon();
    expect(released).toEqual([0, 1, 1]);
    const [first, second] = running;
    if (first === undefined || second === undefined) throw new Error("two records run");
    const { batch } = first.item;
    scheduler.finish(first);
    partitionRun.finishRecord(batch);
    scheduler.discard(second);
    partitionRun.retire();
    expect(released).toEqual([1, 1, 1]);
  },
);
