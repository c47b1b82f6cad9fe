import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { expect, test } from "vitest";
import { relinked, withLinks } from "./json-links.ts";
import { lossInCopy, lossInJson } from "../../states/core/state-loss.ts";

const item = { tags: ["a\nb"], cents: -0 };
const TOLERANCE = { ignoresUndefined: true };

function saved(state) {
  const links = new Map();
  expect(lossInJson(state, { ...TOLERANCE, links })).toBeUndefined();
  return withLinks(encodeUtf8(JSON.stringify(state)), links);
}

test.each([
  { state: -0 },
  { state: { plain: [0, {}, {}] } },
  { state: { gone: undefined, items: [item, null, item], tags: item.tags, 7: item, last: -0 } },
  { state: { item, ["__proto__"]: item } },
])("a state comes back exactly, and is still the same JSON (%#)", ({ state }) => {
  const bytes = saved(state);
  expect(decodeUtf8(bytes).trimEnd()).toBe(JSON.stringify(state));
  const copy = relinked(JSON.parse(decodeUtf8(bytes)), bytes);
  expect(lossInCopy(state, copy, TOLERANCE)).toBeUndefined();
  expect(lossInCopy(copy, state, TOLERANCE)).toBeUndefined();
});

test("links keep the form that snapshots have stored", () => {
  const empty = {};
  expect(decodeUtf8(saved([empty, empty, -0]))).toBe("[{},{},0]\n\t\t\n\t \n\t  \n ");
});
