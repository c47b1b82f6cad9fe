import { describe, expect, it } from "vitest";
import { excerptOf, fieldChanges, foldStates, historyValue } from "./key-history.ts";

describe("the history of a key", () => {
  it("merges objects, and begins again after a deletion", () => {
    const texts = ['{"a":1.0}', '{"b":2}', null, '{"c":3}', "text"];
    const values = (isMerged: boolean) => texts.map((text) => historyValue(text, isMerged));
    expect(foldStates(values(true), 0, 50)).toEqual(texts.with(1, '{"a":1.0,"b":2}'));
    expect(foldStates(values(true), 1, 2)).toEqual(['{"a":1.0,"b":2}']);
    expect(foldStates(values(false), 0, 50)).toEqual(texts);
  });

  it("sees a change in the last digit of a large number", () => {
    expect(
      fieldChanges(
        '{"a":{"n":9007199254740992},"b":1,"c":1}',
        '{"a":{"n":9007199254740993},"c":1}',
        null,
      ),
    ).toEqual([
      { path: "a.n", before: "9007199254740992", after: "9007199254740993" },
      { path: "b", before: "1", after: undefined },
    ]);
  });

  it("lists the fields that a record repeats after those that it changes", () => {
    expect(fieldChanges('{"a":1,"b":1,"c":1}', '{"a":1,"b":2,"c":1}', '{"a":1,"b":2}')).toEqual([
      { path: "b", before: "1", after: "2" },
      { path: "a", before: "1", after: "1" },
    ]);
  });

  it("tells a name with a dot from a nested field", () => {
    expect(fieldChanges('{"a":{"b":1},"a.b":5}', '{"a":{"b":2},"a.b":5}', null)).toEqual([
      { path: "a.b", before: "1", after: "2" },
    ]);
  });

  it("cuts long values around their first difference", () => {
    const [before, after] = ["1", "2"].map((digit) => "a".repeat(99) + digit + "z".repeat(99));
    expect(excerptOf({ path: "p", before, after }, 22)).toEqual({
      path: "p",
      before: `…${"a".repeat(20)}1z…`,
      after: `…${"a".repeat(20)}2z…`,
    });
    expect(excerptOf({ path: "p", before, after: before }, 22).after).toBe(`${"a".repeat(22)}…`);
    expect(excerptOf({ path: "p", before: undefined, after }, 22).before).toBeUndefined();
  });
});
