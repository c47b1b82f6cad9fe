import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../test/kit/skips.ts";

const lab = join(repositoryRoot, "lab");

it("every program has exactly one subject in lab/subjects.json", () => {
  const subjects = JSON.parse(readFileSync(join(lab, "subjects.json"), "utf8"));
  const programs = readdirSync(lab).filter((name) => existsSync(join(lab, name, "main.ts")));
  expect(Object.values<string[]>(subjects).flat().toSorted()).toEqual(programs.toSorted());
});

it("`npm run lab` lists the programs under their subjects, with their default times", () => {
  const args = [join(repositoryRoot, "scripts", "program.mjs"), "lab"];
  const list = execFileSync(process.execPath, args, { encoding: "utf8" });
  expect(list).toMatch(/\n\nSearching for bugs\n +explore +10 min +Runs the property tests/);
  expect(list).toMatch(/\n +soak +60 min +Three broker/);
  expect(list).toMatch(/\n +bit-flips +Flips one bit/);
});
