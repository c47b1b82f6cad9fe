import { randomUuid } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { createIncarnation, isOlderCopy, startNumberOf } from "./incarnation.ts";

const start = (number: number): string => createIncarnation(number, testRandom);

it("an incarnation is a UUID that says the number of its start", () => {
  for (const number of [1, 0xabc, 2 ** 48 - 1]) {
    expect(start(number)).toMatch(
      /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/,
    );
    expect(startNumberOf(start(number))).toBe(number);
  }
  expect(startNumberOf(randomUuid(testRandom))).toBeUndefined();
});

it("a directory is an older copy when another start than its own has its number or a later one", () => {
  const registered = start(5);
  expect(isOlderCopy(registered, registered)).toBe(false);
  expect(isOlderCopy(start(6), registered)).toBe(false);
  expect(isOlderCopy(start(5), registered)).toBe(true);
  expect(isOlderCopy(start(4), registered)).toBe(true);
  // The first release counted nothing, and may have run on the directory in between.
  expect(isOlderCopy(start(4), randomUuid(testRandom))).toBe(false);
  expect(isOlderCopy(randomUuid(testRandom), registered)).toBe(false);
});
