import * as fc from "fast-check";
import { expect, it } from "vitest";
import { compactJson, jsonMembers, parseExactly } from "./exact-json.ts";
import { splitJson } from "./walk-json.ts";

it("removes the white space that JSON.stringify adds", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom("", " ", "\r\t"), (value, indent) => {
      const json = ` ${JSON.stringify(value, null, indent)}\n`;
      expect(compactJson(json)).toBe(JSON.stringify(value));
      expect(compactJson(json, (quoted) => quoted)).toBe(JSON.stringify(value));
    }),
  );
});

it("finds the members that JSON.parse finds", async () => {
  await fc.assert(
    fc.property(fc.json(), (json) => {
      const value: unknown = JSON.parse(json);
      const entries = typeof value === "object" ? Object.entries(value ?? {}) : [];
      expect([...jsonMembers(json)]).toEqual(
        entries.map(([name, each]) => [name, JSON.stringify(each)]),
      );
    }),
  );
});

it("keeps the digits of the chosen numbers, and refuses what is not JSON", () => {
  const json = '{"1.10": [-9007199254740993, 7, "1.10\\" 2", true, 1.10]}';
  expect(parseExactly(json, (number) => number.length > 1)).toEqual({
    "1.10": ["-9007199254740993", 7, '1.10" 2', true, "1.10"],
  });
  expect(() => parseExactly("{1:2}", () => true)).toThrow(SyntaxError);
});

it("splits values that follow each other", () => {
  expect(splitJson('{"a":"}"}[1]\n2')).toEqual(['{"a":"}"}', "[1]\n", "2"]);
  expect(splitJson("{},{}")).toBeUndefined();
});
