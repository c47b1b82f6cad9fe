import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { expect, it, vi } from "vitest";
import { PartitionWalk } from "./partition-walk.ts";

const END = 100_000;
/** All other offsets are aborted. */
const COMMITTED = [3, 40_000];
const { fetchStoredBatches } = vi.hoisted(() => ({ fetchStoredBatches: vi.fn() }));
vi.mock("../data/api.ts", () => ({ fetchStoredBatches }));

function batchAt(offset: number): Uint8Array {
  const builder = new BatchBuilder();
  builder.append({ key: null, value: null, timestampMs: 1 });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

it.each(["forward", "backward"] as const)("passes aborted records %s in few reads", async (way) => {
  fetchStoredBatches.mockReset().mockImplementation(({ offset }: { offset: number }) => {
    expect(fetchStoredBatches.mock.calls.length).toBeLessThan(100);
    const nextOffset = Math.min(END, offset + 10_000);
    const found = COMMITTED.find((each) => each >= offset && each < nextOffset);
    const batches = found === undefined ? new Uint8Array(0) : batchAt(found);
    return Promise.resolve({ batches, nextOffset });
  });
  const walk = new PartitionWalk("orders", { partition: 0, start: 0, end: END });
  const offsets: number[] = [];
  while (!walk.isDone) await walk[way]((records) => offsets.push(...records.map((r) => r.offset)));
  expect(offsets.toSorted((a, b) => a - b)).toEqual(COMMITTED);
});
