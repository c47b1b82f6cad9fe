import { encodeUtf8 } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  type DeadLetter,
  describeFailure,
  originalHeaders,
  readDeadLetter,
  withDeadLetterHeaders,
} from "./dead-letter.ts";

const letters: fc.Arbitrary<DeadLetter> = fc.record({
  topic: fc.string({ minLength: 1, maxLength: 20 }),
  partition: fc.nat(),
  offset: fc.maxSafeNat(),
  group: fc.string(),
  error: fc.string(),
  code: fc.string(),
  stack: fc.option(fc.string(), { nil: undefined }),
  attempts: fc.nat(),
  failedAtMs: fc.maxSafeNat(),
});
const headerLists: fc.Arbitrary<readonly RecordHeader[]> = fc.array(
  fc.record({ key: fc.string(), value: fc.option(fc.uint8Array()) }),
  { maxLength: 4 },
);

test("a dead letter of an erasure mark erases nothing, nor does its redrive", () => {
  const mark = [{ key: "stratalog.erase", value: null }];
  const letter = withDeadLetterHeaders(mark, { topic: "bank" } as never);
  expect(letter).not.toContainEqual(mark[0]);
  expect(originalHeaders([...mark, ...letter])).toEqual([]);
});

describe("a dead letter", () => {
  test("has its origin, and the record's own headers", async () => {
    await fc.assert(
      fc.property(headerLists, letters, letters, (headers, first, second) => {
        const once = withDeadLetterHeaders(headers, first);
        expect(readDeadLetter(once)).toEqual(first);
        expect(originalHeaders(once)).toEqual(headers);
        // A dead letter that fails again becomes a new dead letter.
        const twice = withDeadLetterHeaders(once, second);
        expect(readDeadLetter(twice)).toEqual(second);
        expect(originalHeaders(twice)).toEqual(once);
      }),
    );
  });

  test("is recognised only with all its headers", () => {
    expect(readDeadLetter([])).toBeUndefined();
    expect(originalHeaders([{ key: "a", value: null }])).toEqual([{ key: "a", value: null }]);
    const half = [{ key: "dlq.topic", value: encodeUtf8("orders") }];
    expect(readDeadLetter(half)).toBeUndefined();
  });

  test("names the error, its code, and no more than a thousand characters of it", () => {
    expect(describeFailure(new TypeError("no price"))).toMatchObject({
      error: "TypeError: no price",
      code: "",
    });
    const coded = Object.assign(new Error("x".repeat(5_000)), { code: "E_PRICE" });
    expect(describeFailure(coded).code).toBe("E_PRICE");
    expect(describeFailure(coded).error).toHaveLength(1_000);
    expect(describeFailure("plain")).toEqual({ error: "plain", code: "", stack: "plain" });
    expect(describeFailure({ status: 503 }).error).toBe('{"status":503}');
  });

  test("keeps the frames and the cause of an error with a huge message", () => {
    const { stack } = describeFailure(new Error("x".repeat(50_000), { cause: new Error("why") }));
    expect(stack).toMatch(/^Error: x+\n +at .*dead-letter\.test[^]*\nCaused by: Error: why\n +at/);
    expect(stack?.length).toBeLessThan(4_100);
  });
});
