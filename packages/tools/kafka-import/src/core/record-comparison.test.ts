import { BatchBuilder, ERASE_HEADER, patchBaseOffset } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { sourceBatch as at } from "../testing/source-batches.ts";
import { RecordComparison } from "./record-comparison.ts";

function compare(source: Uint8Array[], stored: Uint8Array[], options = {}) {
  const { fromOffset, ...rest } = {
    fromOffset: 0,
    isCompacted: false,
    hasErasure: false,
    keyBudget: { left: 9 },
    ...options,
  };
  const isSame = (a: Uint8Array, b: Uint8Array) => Buffer.compare(a, b) === 0;
  const comparison = new RecordComparison({ label: "t/0", isSame, ...rest });
  comparison.begin(fromOffset, 10, source);
  for (const batch of stored) comparison.take(batch);
  comparison.end();
  comparison.conclude();
  return comparison;
}

it("counts equal records, however they are batched, and only those in the range", () => {
  const source = [at(0, ["a=1", "b=1", "c=1"]), at(5, ["d=1"]), at(9, ["e=1", "f=1"])];
  expect(compare(source, source, { fromOffset: 1 }).verifiedCount).toBe(4);
  const stored = [at(1, ["b=1"]), at(2, ["c=1"]), at(5, ["d=1"]), at(9, ["e=1"])];
  expect(compare(source, stored, { fromOffset: 1 }).verifiedCount).toBe(4);
});

it.each([
  ["at offset 3 of t/0 is missing", [at(0, ["a=1"])]],
  ["at offset 0 of t/0 is missing", [at(3, ["b=1"])]],
  ["at offset 3 of t/0 is missing", [at(0, ["a=1"]), at(4, ["b=1"])]],
  ["at offset 3 of t/0 differs", [at(0, ["a=1"]), at(3, ["b=2"])]],
  ["at offset 3 of t/0 differs", [at(0, ["a=1"]), at(3, ["c=1"])]],
  ["at offset 1 of t/0 is not a committed record", [at(0, ["a=1", "x=1"]), at(3, ["b=1"])]],
])("finds that the record %s", (problem, stored) => {
  expect(() => compare([at(0, ["a=1"]), at(3, ["b=1"])], stored)).toThrow(problem);
});

it.each([{ timestampMs: 2 }, { headers: [{ key: "h", value: null }] }, { headers: [] }])(
  "finds a record with %j",
  (change) => {
    const [source, stored] = [{}, change].map((fields) => {
      const builder = new BatchBuilder();
      const headers = [{ key: "h", value: Buffer.of() }];
      builder.append({ key: null, value: null, timestampMs: 1, headers, ...fields });
      return builder.build();
    });
    expect(() => compare([source], [stored])).toThrow("differs");
  },
);

it("accepts what the source has compacted since, but no key whose tombstone was missed", () => {
  const isCompacted = true;
  const stored = [at(0, ["a=1", "b=1", "c=1"]), at(3, ["b="]), at(4, ["a=2"])];
  const source = [at(2, ["c=1"]), at(4, ["a=2"])];
  expect(compare(source, stored, { isCompacted })).toMatchObject({
    verifiedCount: 2,
    surplusCount: 3,
  });
  const missed = stored.toSpliced(1, 1);
  expect(() => compare(source, missed, { isCompacted })).toThrow("offset 1 of t/0 has a key that");
  const keyBudget = { left: 1 };
  expect(compare(source, missed, { isCompacted, keyBudget }).untrackedCount).toBe(1);
});

function markAt(offset: number, key: string): Uint8Array {
  const builder = new BatchBuilder();
  const headers = [{ key: ERASE_HEADER, value: null }];
  builder.append({ key: Buffer.from(key), value: null, timestampMs: 1, headers });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

it("accepts that one side has erased a key's records, but only before a mark of that key", () => {
  const keyBudget = { left: 1 };
  const hasErasure = true;
  const whole = at(0, ["a=1", "a=", "b=1"]);
  const erased = at(2, ["b=1"]);
  const mark = markAt(3, "a");
  expect(compare([erased, mark], [whole, mark], { hasErasure, keyBudget })).toMatchObject({
    verifiedCount: 2,
    surplusCount: 2,
    untrackedCount: 0,
  });
  expect(keyBudget.left).toBe(1);
  expect(compare([whole, mark], [erased, mark], { hasErasure }).verifiedCount).toBe(2);
  expect(() => compare([erased, mark], [whole, mark])).toThrow("not a committed record");
  for (const later of [at(3, ["a="]), at(3, ["a=2"]), markAt(3, "b")]) {
    expect(() => compare([erased, later], [whole, later], { hasErasure })).toThrow(
      "offset 0 of t/0 is not a committed record",
    );
    expect(() => compare([whole, later], [erased, later], { hasErasure })).toThrow(
      "offset 0 of t/0 is missing here",
    );
  }
  const after = [mark, at(4, ["a=3"])];
  expect(() => compare([mark], after, { hasErasure })).toThrow("offset 4 of t/0 is not");
});
