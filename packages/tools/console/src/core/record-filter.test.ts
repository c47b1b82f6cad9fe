import { encodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { exactFilter, parseFilter } from "./filter-syntax.ts";
import { filterVerdict } from "./record-filter.ts";
import { agoMs } from "./time-text.ts";

/** Whether a record meets a filter, "unread", or the filter's problem. */
function finds(
  filter: string,
  key = "007",
  value = '{"total":7.0,"to":["Oslo West"],"note":null}',
) {
  const parsed = parseFilter(filter, agoMs);
  const headers = [{ key: "a.b", value: encodeUtf8("web") }];
  const record = {
    offset: 5,
    timestampMs: 2_000,
    key: encodeUtf8(key),
    value: encodeUtf8(value),
    headers,
  };
  if ("problem" in parsed) return parsed.problem;
  const verdict = filterVerdict(record, parsed.terms, 3);
  return verdict === "unread" ? verdict : verdict === "meets";
}

describe("a filter", () => {
  it.each([
    "",
    "oslo WEB",
    '"oslo west"',
    "key:007",
    "key~7",
    "keyhex:303037",
    "header.a.b:web",
    "value.total == 7",
    'value.to.0:"Oslo West"',
    "value.note:null",
    "time > -1s offset<=5",
  ])("%j finds the record", (filter) => expect(finds(filter)).toBe(true));

  it("takes a string of digits for text when it asks for equality", () => {
    const filters = ["value.zip:1234", "value.zip:01234", "value.zip != 1234"];
    expect(filters.map((filter) => finds(filter, "k", '{"zip":"01234"}'))).toEqual([
      false,
      true,
      true,
    ]);
  });

  it.each(["oslo east", "key:7", "value.gone != 1", "value.note > 1", "header.a:web"])(
    "%j does not",
    (filter) => expect(finds(filter)).toBe(false),
  );

  it.each([
    ["kye:1", "Try key:1"],
    ["status:paid", "Try value.status:paid"],
    ['"open', "closing quote is missing"],
    ["key:", "Add a value"],
    ["time > soon", "Write a time"],
  ])("%j says how to fix it", (filter, advice) => expect(finds(filter)).toContain(advice));

  it.each([
    ["value.status = failed", '\0\0\0\0\f{"status":"failed"}'],
    ["value.status = failed", '\ufeff{"status":"failed"}'],
    ["value.user.id = 7", '{"user":{},"user.id":7}'],
    ["value.after.id = 7", String.raw`{"after":"{\"id\":7}"}`],
    ["müller a/b", String.raw`{"name":"M\u00fcller","path":"a\/b"}`],
    ["value~müller", String.raw`{"name":"M\u00FCller"}`],
  ])("%j finds the value %j", (filter, value) => expect(finds(filter, "k", value)).toBe(true));

  it("tells a value without JSON from one without the field, unless another term rules it out", () => {
    const avro = "\0\0\0\0\u0007\ffailed";
    expect(finds("value.status = failed", "k", avro)).toBe("unread");
    expect(finds("value.status = failed key:other", "k", avro)).toBe(false);
    expect(finds("value.status = failed", "k", "{}")).toBe(false);
    expect(finds("failed", "k", avro)).toBe(true);
  });

  it("compares whole numbers of any size as BigInt does", async () => {
    await fc.assert(
      fc.property(fc.bigInt(), fc.bigInt(-1n, 1n), (a, step) => {
        const b = a + step;
        const twin = {
          "=": a === b,
          "!=": a !== b,
          "<": a < b,
          "<=": a <= b,
          ">": a > b,
          ">=": a >= b,
        };
        return Object.entries(twin).every(
          ([sign, holds]) => finds(`value.n ${sign} ${b}`, "", `{"n":${a}}`) === holds,
        );
      }),
    );
  });

  it("can name any key exactly", async () => {
    await fc.assert(
      fc.property(
        fc.string(),
        (key) =>
          finds(exactFilter("key", key), key) === true &&
          !finds(exactFilter("key", key), `${key}0`),
      ),
    );
  });
});
