import { expect, test } from "vitest";
import { GradualRemover } from "./gradual-remover.ts";

const MIB = 1024 * 1024;

test.each([
  ["shrinks a file before it closes it", 0, [3 * MIB, MIB, "close"]],
  ["leaves the bytes of a file that has another link", 1, ["close"]],
])("a gradual removal %s", async (_, nlink, expected) => {
  const calls: unknown[] = [];
  const note = (call: unknown) => Promise.resolve(void calls.push(call));
  const stat = () => Promise.resolve({ size: 5 * MIB, nlink });
  await new GradualRemover().free({ stat, truncate: note, close: () => note("close") });
  expect(calls).toEqual(expected);
});
