import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { lossInCopy, lossInJson } from "./state-loss.ts";

class Money {
  cents = 1;
}
const item = { count: 1 };
const viaJson = (state) => JSON.parse(JSON.stringify(state));

test.each([
  ["Date", new Date(0)],
  ["Money", new Money()],
  ["Map", new Map([[1, 2]])],
  ["Uint8Array", Uint8Array.of(1)],
  ["NaN", Number.NaN],
  ["-0", -0],
  ["undefined", undefined],
  ["undefined", [undefined]],
  ["function", () => 1],
  ["prototype", Object.create(null)],
  ["second reference", [item, item]],
  ["getter", Object.defineProperty({}, "sum", { get: () => 1, enumerable: true })],
])("both checks find what JSON loses: %s", (what, field) => {
  const state = { list: [{ field }] };
  const expected = new RegExp(`${what}.* in "list.0.field`);
  expect(lossInJson(state)).toMatch(expected);
  expect(lossInCopy(state, viaJson(state))).toMatch(expected);
});

test("plain data of any realm survives JSON", () => {
  const state = runInNewContext("({ a: [1, null, { constructor: 'x' }], b: true })");
  expect(lossInJson(state)).toBeUndefined();
  expect(lossInCopy(state, viaJson(state))).toBeUndefined();
  expect(lossInJson({ a: undefined }, { ignoresUndefined: true })).toBeUndefined();
});

test("a faithful copy may have cycles and built-in classes, whose content is compared", () => {
  const state = { self: {}, map: new Map([[1n, new Date(5)]]), items: [item, item] };
  state.self = state;
  const copy = structuredClone(state);
  expect(lossInJson(state)).toMatch("second reference");
  expect(lossInCopy(state, copy)).toBeUndefined();
  copy.map.get(1n).setTime(6);
  expect(lossInCopy(state, copy)).toBe('an instance of Map in "map"');
});
