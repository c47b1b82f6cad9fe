import { expect, it } from "vitest";
import { formatListingCursor, parseListingCursor } from "./listing-cursor.ts";

const MOST = Number.MAX_SAFE_INTEGER;
const LARGEST = {
  originHash: 2 ** 32 - 1,
  partition: 99_999,
  from: { endOffset: MOST, beforeOffset: MOST },
};

it("reads the cursors that it writes", () => {
  for (const cursor of [{ originHash: 0, partition: 1 }, LARGEST]) {
    expect(parseListingCursor(formatListingCursor(cursor))).toEqual(cursor);
  }
});

it("writes the same text in every release, because clients keep cursors", () => {
  expect(formatListingCursor(LARGEST)).toBe("l1.1z141z3.255r.2gosa7pa2gv.2gosa7pa2gv.184173i");
});

it("refuses a cursor that was cut or changed, and what is no string", () => {
  const text = formatListingCursor(LARGEST);
  const cut = Array.from(text, (_, at) => text.slice(0, at));
  const changed = Array.from(text, (_, at) => `${text.slice(0, at)}_${text.slice(at + 1)}`);
  for (const bad of [...cut, ...changed, text.replace("2gos", "2got"), `${text} `, 7, {}]) {
    expect(() => parseListingCursor(bad)).toThrow("the cursor is malformed");
  }
});
