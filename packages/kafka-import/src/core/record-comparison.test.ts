import { BatchBuilder } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { sourceBatch as at } from "../testing/source-batches.ts";
import { RecordComparison } from "./record-comparison.ts";

function compare(source: Uint8Array[], stored: Uint8Array[], options = {}) {
  const { fromOffset, ...rest } = {
    fromOffset: 0,
    isCompacted: false,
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
