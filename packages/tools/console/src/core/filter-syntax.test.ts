import { encodeUtf8, parseIsoTime } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { visible } from "./byte-text.ts";
import { filterParts } from "./filter-parts.ts";
import { exactFilter, filterWithZone, parseFilter } from "./filter-syntax.ts";
import { filterVerdict } from "./record-filter.ts";
import { type DecodedRecord, recordRow } from "./record-row.ts";
import { withZone } from "./time-text.ts";

const RECORD: DecodedRecord = {
  offset: 1_500,
  timestampMs: Date.parse("2026-01-04T12:00Z"),
  key: Uint8Array.of(0, 0xff, 1),
  value: encodeUtf8('{"id":"o-1","items":[{"sku":"A7"}],"first name":"Jo","note":"a or b"}'),
  headers: [
    { key: "source", value: encodeUtf8("web") },
    { key: "a:b", value: null },
  ],
};

/** Whether a record meets a filter, or the filter's problem. */
function finds(filter: string, parts: Partial<DecodedRecord> = {}) {
  const parsed = parseFilter(filter, (text) => parseIsoTime(withZone(text, "UTC")));
  if ("problem" in parsed) return parsed.problem;
  return filterVerdict({ ...RECORD, ...parts }, parsed.terms, 3) === "meets";
}

describe("the syntax of filters", () => {
  it.each([
    "time >= 2026-01-04 12:00:00.000 web",
    "time = 2026-01-04 13:00:00.000 +01:00",
    "time < 2026-01-04 12:01 UTC",
    `time = ${RECORD.timestampMs}`,
    "value.id:o-1 AND header.source:web and web && Offset = 1,500",
    "value.id = 'o-1'",
    "value.id = “o-1”",
    "value.items[0].sku:A7",
    'value."first name":Jo',
    'header."a:b":null',
    "keyhex:00FF01",
    'keyhex:"00 ff 01"',
    "keyhex:00 ff 01 web",
    "keyhex:0x00ff01",
    "key:hex 00 ff…",
    "hex ff 01",
    "partition:3",
    "Partition 3, offset 1500",
    '"id": "o-1"',
    "a or b",
  ])("%j finds the record", (filter) => expect(finds(filter)).toBe(true));

  it.each([
    "time > 2026-01-04 12:00:00.000",
    "keyhex~0ff0",
    "key != hex 00 ff 01",
    "partition 2, offset 1500",
    "value:null",
    '"AND"',
  ])("%j does not", (filter) => expect(finds(filter)).toBe(false));

  it.each([
    ["key:a OR key:b", "OR is not supported"],
    ["key:a or key:b", "or is not supported"],
    ["NOT key:a", "NOT is not supported"],
    ["key:a AND", "AND needs a condition"],
    ["(key:a)", "The ( in (key:a)"],
    ["-key:a", "The - in -key:a"],
    ["key:o-*", "The * in key:o-*"],
    ["key:a, web", "Remove the , after key:a"],
    ["key contains a", "no comparison contains"],
    ["value.n => 1", "no comparison =>"],
    ["value.n:>1", "no comparison :>"],
    ["value.n > 1,000", "1,000 without commas"],
    ["value.id is o-1", "Add a comparison to value.id"],
    ["value.items[*].sku:A7", "Name one element"],
    ["order_id = 7", "Try value.order_id = 7"],
    ["key:'a", "closing quote is missing in 'a"],
    [String.raw`"C:\dir"`, "backslash"],
    ["keyhex:0ff", "0ff is not hexadecimal"],
    ["offset > x", "x is not an integer"],
    ["time > 12:00:00.000", "12:00:00.000 is not a time"],
    ["time > 2026-01-04 12", "2026-01-04 12 is not a time"],
    ["time > 2026-01-04 01:00 PM", "01:00 PM is not a time"],
    ["time:2026-01-04", "a single millisecond"],
    ["time~2026", "cannot be compared with ~"],
    ["2026-01-04 12:00:00.000", "time = 2026-01-04 12:00:00.000"],
  ])("%j is refused by name", (filter, advice) => expect(finds(filter)).toContain(advice));

  it("finds a binary key by what the list shows of it", async () => {
    const bytes = fc.array(fc.constantFrom(0, 0, 1, 0xff), { maxLength: 100, size: "max" });
    await fc.assert(
      fc.property(bytes, (start) => {
        const key = Uint8Array.of(...start, 0xff);
        const { text, schemaId } = recordRow(3, { ...RECORD, key }).key;
        const shown = `${schemaId === undefined ? "" : `#${schemaId} `}hex ${text}`.trim();
        expect([finds(`key:${shown}`, { key }), finds(shown, { key })]).toEqual([true, true]);
      }),
      { examples: [[[0, 0, 0, 1]], [[0, 0, 0, 0, 1, 0, 0, 0, 0]]], numRuns: 500 },
    );
  });

  it("tells what the console shows in place of a key from the same text in one", () => {
    for (const [shown, key] of [
      ["no key", null],
      ["null", null],
      [visible("a\u202eb"), encodeUtf8("a\u202eb")],
      ["abc…", encodeUtf8("abcdef")],
    ] as const) {
      expect(finds(`key:${shown}`, { key })).toBe(true);
      expect(finds(exactFilter("key", shown), { key })).toBe(false);
      expect(finds(exactFilter("key", shown), { key: encodeUtf8(shown) })).toBe(true);
    }
  });

  it("drops nothing of any text", async () => {
    const pieces = fc.constantFrom(..."key time . : = < \" ' \\ hex 00 2026-01-04".split(" "), " ");
    await fc.assert(
      fc.property(fc.string({ unit: pieces }), (text) => {
        const joined = filterParts(text).map(({ whole }) => whole);
        expect(joined.join("").replaceAll(" ", "")).toBe(text.replaceAll(" ", ""));
        expect(() => finds(filterWithZone(text, "UTC"))).not.toThrow();
      }),
    );
  });
});

describe("a filter for a link", () => {
  it.each([
    [
      "time>2026-01-04 a time<'2026-07-04 12:00'",
      "time>2026-01-04T00:00Z a time<2026-07-04T12:00Z",
    ],
    ["time > 2026-01", "time > 2026-01-01T00:00Z"],
    ["time > 2026-01-04 12:00 UTC", "time > 2026-01-04T12:00Z"],
    ["time > -1h time < 2026-01-04T12:00-03:30", "time > -1h time < 2026-01-04T12:00-03:30"],
    ['value.day:2026-01-04 "time > 2026-01-04"', 'value.day:2026-01-04 "time > 2026-01-04"'],
  ])("has a zone on each time of %j", (typed, linked) => {
    expect(filterWithZone(typed, "UTC")).toBe(linked);
    expect(filterWithZone(linked, "local")).toBe(linked);
  });
});
