import * as fc from "fast-check";
import { expect, it } from "vitest";
import { walkJson } from "./walk-json.ts";

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const CHARACTERS = '{}[],:"\\ \n\t\r\u0001\u00a0\ud800é-+.019eEu/x'.split("");
const PIECES = [...CHARACTERS, '"a"', '"a":', "true", "nul", "null", "\\u00e9", "[]", "{}"];

it("agrees with JSON.parse on what JSON is", async () => {
  const pieces = (maxLength: number) =>
    fc.array(fc.constantFrom(...PIECES), { maxLength }).map((list) => list.join(""));
  const changed = fc
    .tuple(fc.json(), fc.nat(), fc.nat(2), pieces(2))
    .map(([json, place, cutCount, added]) => {
      const at = place % (json.length + 1);
      return json.slice(0, at) + added + json.slice(at + cutCount);
    });
  const agrees = (text: string) => walkJson(text, () => {}) === parses(text);
  await fc.assert(fc.property(fc.oneof(pieces(8), changed), agrees), { numRuns: 5_000 });
});

it("finds and counts the outermost members", () => {
  const membersOf = (text: string) => {
    const members = [];
    walkJson(text, ({ name, start, end, valueCount }) =>
      members.push([name, text.slice(start, end), valueCount]),
    );
    return members;
  };
  expect(membersOf(' { "\\u0061" : [1, {"b": "],"}] , "c":{ },"d":1.10 } ')).toEqual([
    ["a", '[1, {"b": "],"}]', 4],
    ["c", "{ }", 1],
    ["d", "1.10", 1],
  ]);
  expect(membersOf('[{"a":[[]]},2]')).toEqual([
    [undefined, '{"a":[[]]}', 3],
    [undefined, "2", 1],
  ]);
  expect([membersOf("[]"), membersOf("1")]).toEqual([[], []]);
});

it("takes any depth", () => {
  const deep = `${'[{"a":'.repeat(50_000)}1${"}]".repeat(50_000)}`;
  expect([walkJson(deep), walkJson(`${deep.slice(0, -2)}]}`)]).toEqual([true, false]);
});
