// A read with `mayJoin` gives the same bytes, offsets and errors as one without, in fewer elements.
import { assert, type GroupNumber } from "@stratalog/base";
import { settle } from "@stratalog/base/testing";
import { splitBatches } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createFrame } from "../../core/frame-codec.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { dataFrame, nextPlace, plainFrame } from "../../testing/frames.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";
import type { BatchRange } from "./batch-collector.ts";
import type { GroupLog } from "./group-log.ts";

/** A number is a batch of two records with values of that size. */
type Entry = number | "noop" | "gap";
const LARGE = 9_000;

async function append(fixture: StoreFixture, group: GroupNumber, entries: readonly Entry[]) {
  const log = fixture.store.view(group);
  for (const entry of entries) {
    const place = nextPlace(log, 1);
    const frameOf = () => {
      if (entry === "noop") return plainFrame(place, "noop");
      const payload = new Uint8Array(entry === "gap" ? 0 : entry).fill(place.index);
      if (entry === "gap") return createFrame({ kind: "gap", ...place, span: 3, payload });
      return dataFrame(place, payload, [1, 2]);
    };
    const hardState = { term: 1, vote: 0, commit: place.index };
    await fixture.write([{ group, frames: [frameOf()], hardState }]);
  }
}

/** A log with `stored` only on disk, where one bit may be flipped, and `recent` in memory. */
async function logOf(stored: readonly Entry[], recent: readonly Entry[] = [], flipAt?: number) {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  await append(before, group, stored);
  await before.store.close();
  const disk = before.disk();
  for (const [name, bytes] of disk.fileSystem.files()) {
    if (flipAt === undefined || !name.endsWith(".seg")) continue;
    const at = SEGMENT_HEADER_BYTES + (flipAt % (bytes.length - SEGMENT_HEADER_BYTES));
    disk.fileSystem.damage(name, at, Uint8Array.of((bytes[at] ?? 0) ^ 1));
  }
  const fixture = await StoreFixture.open({}, disk);
  await append(fixture, group, recent);
  // A flush between two reads would let the second one get further.
  await settle();
  return fixture.store.view(group);
}

async function read(log: GroupLog, range: Partial<BatchRange>) {
  const whole = { fromOffset: 0, endOffset: log.nextOffset, maxBytes: 1_000_000 };
  const result = await log.readBatches({ ...whole, ...range });
  assert(result.kind === "batches", "the offset is there");
  return result;
}

async function outcomeOf(log: GroupLog, range: Partial<BatchRange>) {
  try {
    const { batches, bytes, nextOffset, release } = await read(log, range);
    const each = range.mayJoin === true ? splitBatches(batches) : batches;
    const contents = each.map((batch) => Buffer.from(batch).toString("base64"));
    release?.();
    return { contents, bytes, nextOffset };
  } catch (error) {
    return String(error);
  }
}

const entry = fc.oneof(
  { weight: 5, arbitrary: fc.nat(200) },
  { weight: 2, arbitrary: fc.constantFrom<Entry>("noop", "gap", LARGE) },
);
const entries = fc.array(entry, { minLength: 1, maxLength: 20, size: "max" });
const ranges = fc.array(
  fc.record({
    fromOffset: fc.nat(40),
    endOffset: fc.nat(120),
    maxBytes: fc.oneof(fc.integer({ min: 1, max: 3_000 }), fc.constant(1_000_000)),
    readerChecks: fc.boolean(),
  }),
  { minLength: 8 },
);

test("joined and separate batches have the same bytes and offsets", async () => {
  const property = fc.property(entries, entries, ranges, async (stored, recent, reads) => {
    const log = await logOf(stored, recent);
    for (const range of reads) {
      const separate = await outcomeOf(log, range);
      expect(separate).toHaveProperty("contents");
      expect(await outcomeOf(log, { ...range, mayJoin: true })).toEqual(separate);
    }
  });
  await fc.assert(property, { numRuns: 25 });
});

test("a joined read finds the same damage", async () => {
  const property = fc.property(fc.nat(), fc.boolean(), async (flipAt, readerChecks) => {
    const log = await logOf([10, 10, "noop", 10, 10], [], flipAt);
    const joined = await outcomeOf(log, { readerChecks, mayJoin: true });
    if (!readerChecks) expect(joined).toMatch(/at byte \d+: /);
    expect(joined).toEqual(await outcomeOf(log, { readerChecks }));
  });
  await fc.assert(property, { numRuns: 25 });
});

test("small batches from disk are one element, and a large batch is not moved", async () => {
  const log = await logOf([1, "noop", 2, "gap", 3, LARGE, LARGE]);
  const separate = await read(log, {});
  const joined = await read(log, { mayJoin: true });
  expect(joined.batches.map((element) => splitBatches([element]).length)).toEqual([3, 1, 1]);
  expect(joined.batches.slice(1).map(({ byteOffset }) => byteOffset)).toEqual(
    separate.batches.slice(3).map(({ byteOffset }) => byteOffset),
  );
});

test("joined batches do not change until they are released", async () => {
  const log = await logOf([1, 2, 3, 4]);
  const held = await read(log, { mayJoin: true });
  const before = Buffer.concat(held.batches);
  for (const fromOffset of [2, 4]) await outcomeOf(log, { fromOffset, mayJoin: true });
  expect(Buffer.concat(held.batches)).toEqual(before);
});
