import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";

/** Reads a file's last document. The lockfile begins with one that locks pnpm itself. */
function read(name) {
  const text = readFileSync(new URL(`../../../${name}`, import.meta.url), "utf8");
  return parseAllDocuments(text).at(-1).toJS();
}

test("the lockfile has one version of each hoisted package, so pnpm has no choice", () => {
  const locked = Object.keys(read("pnpm-lock.yaml").packages);
  const versions = read("pnpm-workspace.yaml").publicHoistPattern.map((name) =>
    locked.filter((id) => id.startsWith(`${name}@`)),
  );
  expect(versions.flat()).toContainEqual(expect.stringContaining("@types/node@"));
  expect(versions.filter((ids) => ids.length > 1)).toEqual([]);
});
