import { CodedError } from "@stratalog/base";
import { beforeEach, expect, it, vi } from "vitest";
import { type RecordRow, recordRow } from "../core/record-row.ts";
import type { OffsetSpan } from "./partition-read.ts";
import { RecordScan } from "./record-scan.ts";

const MIB = 1024 * 1024;
/** One partition with records of these sizes, each in a block of its own. */
const log = vi.hoisted(() => ({ sizes: [] as number[], hasLeader: true, readBytes: 0, first: 0 }));

vi.mock("../data/offsets.ts", () => {
  const lookUp = (at: string) => () => {
    if (!log.hasLeader) return undefined;
    return at === "stable" ? log.sizes.length : log.first;
  };
  return {
    placesOf: async () => [{ topic: "orders", partition: 0 }],
    lookUpOffsets: async (_places: unknown, at: string) => lookUp(at),
    lookUpBounds: async () => [lookUp("earliest"), lookUp("stable")],
  };
});
vi.mock("./partition-read.ts", () => ({
  BLOCK_BYTES_MAX: 1024 * 1024,
  readBlock: async (_topic: string, { start }: OffsetSpan) => {
    if (!log.hasLeader) throw new CodedError("REQUEST_TIMED_OUT", "no answer");
    log.readBytes += log.sizes[start]!;
    return { start, end: start + 1, sizeBytes: log.sizes[start] };
  },
  recordsWithin: ({ start }: OffsetSpan) => [
    { offset: start, timestampMs: start, key: null, value: new Uint8Array(), headers: [] },
  ],
}));

const open = () => RecordScan.open({ topic: "orders", from: "newest", terms: [] }, recordRow);

async function rest(scan: RecordScan<RecordRow>): Promise<number[]> {
  const step = await scan.more(100);
  return [...step.rows.map(({ offset }) => offset), ...(step.isDone ? [] : await rest(scan))];
}

beforeEach(() => void Object.assign(log, { first: 0 }));

it("resumes a lost partition where it had stopped, after what retention has removed", async () => {
  Object.assign(log, { sizes: [1, 1, 1, 1], hasLeader: true });
  const scan = await RecordScan.open({ topic: "orders", from: "earliest", terms: [] }, recordRow);
  await scan.more(100);
  await scan.more(100);
  for (const first of [0, 3]) {
    log.hasLeader = false;
    expect(await rest(scan)).toEqual([]);
    expect(await scan.resume()).toMatchObject({
      hasResumed: false,
      progress: { lost: new Map([[0, "no answer"]]) },
    });
    Object.assign(log, { hasLeader: true, first });
    expect((await scan.resume()).progress).toMatchObject({ totalCount: first === 0 ? 4 : 3 });
  }
  expect(await rest(scan)).toEqual([3]);
  expect(scan.progress.lost.size).toBe(0);
  expect(scan.progress.problems.get(0)).toMatch("deleted before they could be read");
});

it("counts the records in which a filter finds no JSON", async () => {
  Object.assign(log, { sizes: [1, 1], hasLeader: true });
  const terms = [{ field: "value", path: "a", operator: "=", operand: "1" }] as const;
  const scan = await RecordScan.open({ topic: "orders", from: "earliest", terms }, recordRow);
  expect(await rest(scan)).toEqual([]);
  expect(scan.progress.unreadCount).toBe(2);
});

it("reads little in each step back from a tiny record to large ones, and misses none", async () => {
  Object.assign(log, { sizes: [...Array.from({ length: 300 }, () => MIB), 50], hasLeader: true });
  const scan = await open();
  const offsets: number[] = [];
  for (let isDone = false; !isDone;) {
    log.readBytes = 0;
    const step = await scan.more(100);
    expect(log.readBytes).toBeLessThanOrEqual(5 * MIB);
    offsets.push(...step.rows.map(({ offset }) => offset));
    isDone = step.isDone;
  }
  expect(offsets).toEqual([...log.sizes.keys()].toReversed());
});

it("follows a partition that had no leader from its end, and reads its older records once", async () => {
  Object.assign(log, { sizes: [1, 1], hasLeader: false });
  const scan = await open();
  log.hasLeader = true;
  expect((await scan.tail()).rows).toEqual([]);
  log.sizes.push(1);
  expect((await scan.tail()).rows).toMatchObject([{ offset: 2 }]);
  await scan.resume();
  expect(await rest(scan)).toEqual([1, 0]);
});

it("warns for as long as a followed partition has no leader", async () => {
  Object.assign(log, { sizes: [1], hasLeader: true });
  const scan = await open();
  for (const hasLeader of [false, true]) {
    log.hasLeader = hasLeader;
    expect((await scan.tail()).progress.problems.has(0)).toBe(!hasLeader);
  }
});
