import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { briefRuns, programOf } from "./brief-runs.ts";

function lab(command: string) {
  const args = [join(repositoryRoot, "scripts", "program.mjs"), "lab", ...command.split(" ")];
  return spawnSync(process.execPath, args, { encoding: "utf8" });
}

test("the sweep runs every other program of the lab", () => {
  const subjects = JSON.parse(readFileSync(join(repositoryRoot, "lab", "subjects.json"), "utf8"));
  const swept = new Set(["sweep", ...briefRuns(1, 1).map(programOf)]);
  expect(swept).toEqual(new Set(Object.values(subjects).flat()));
});

test("the sweep prints the seed of a run, and of the whole", () => {
  const { status, stdout } = lab("sweep group-histories --from 7");
  expect(stdout).toMatch(/^ok +group-histories .*--from 7 /);
  expect(stdout).toMatch(/\nseeds from 7: 1 passed, 0 failed, 0 skipped\n$/);
  expect(status).toBe(0);
});

test("a search with a time limit ends by itself, and names its seeds", () => {
  const { status, stdout } = lab("raft-sim --from 7 --minutes 0.001");
  expect(stdout).toMatch(/core: \d+ seeds passed, 7 to \d+/);
  expect(status).toBe(0);
});
