import { describe, expect, it } from "vitest";
import { fieldChanges, foldStates } from "./key-history.ts";

describe("the history of a key", () => {
  it("merges objects, and begins again after a deletion", () => {
    const values = ['{"a":1.0}', '{"b":2}', null, '{"c":3}', "text"];
    expect(foldStates(values, true)).toEqual(values.with(1, '{"a":1.0,"b":2}'));
    expect(foldStates(values, false)).toEqual(values);
  });

  it("sees a change in the last digit of a large number", () => {
    expect(
      fieldChanges(
        '{"a":{"n":9007199254740992},"b":1,"c":1}',
        '{"a":{"n":9007199254740993},"c":1}',
      ),
    ).toEqual([
      { path: "a.n", before: "9007199254740992", after: "9007199254740993" },
      { path: "b", before: "1", after: undefined },
    ]);
  });
});
