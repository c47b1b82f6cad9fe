// Runs etcd's test scripts, which are no part of this repository.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { canRun, outsideFolder } from "../../../../test/kit/skips.ts";
import { runScript } from "./script/run-script.ts";

const folder = outsideFolder("TEST_RAFT_VECTORS");
const isMet = folder !== undefined;
const isRunnable = canRun({
  need: "vectors",
  isMet,
  name: "Raft vectors",
  reason: "TEST_RAFT_VECTORS names no folder",
});

/** Name of every script, with the folder that holds it. */
function scriptNames(root: string): readonly string[] {
  return readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".txt"))
    .sort();
}

describe.skipIf(!isRunnable)("scripts of another Raft project", () => {
  const root = folder ?? "";
  const names = isRunnable ? scriptNames(root) : [];

  it("are there", () => {
    expect(names.length).toBeGreaterThan(0);
  });

  it.each(names)("%s has the expected output", (name) => {
    const { caseCount, mismatches } = runScript(readFileSync(join(root, name), "utf8"));
    expect(mismatches).toEqual([]);
    expect(caseCount).toBeGreaterThan(0);
  });
});
