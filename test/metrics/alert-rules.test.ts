import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../kit/skips.ts";
import { alertRules } from "./alert-rules.ts";

/** The table of alarms in the guide to operations: name and condition of each. */
async function toldAlarms(): Promise<readonly { name: string; when: string }[]> {
  const guide = await readFile(join(repositoryRoot, "docs/operations/running.md"), "utf8");
  const [, table = ""] = /^\| alarm \|.*\n\| ---.*\n((?:\|.*\n)+)/m.exec(guide) ?? [];
  return table
    .trim()
    .split("\n")
    .map((row) => {
      const [name = "", when = ""] = row.slice(2).split(" | ");
      return { name, when };
    });
}

it("there is a rule for every alarm of the guide, on the same metrics and for as long", async () => {
  const rules = await alertRules();
  const told = await toldAlarms();
  expect(told.length).toBeGreaterThan(8);
  expect(rules.map(({ annotations }) => annotations.summary)).toEqual(told.map(({ name }) => name));
  for (const [index, { name, when }] of told.entries()) {
    const rule = rules[index];
    for (const metric of when.match(/stratalog_\w+/g) ?? []) expect(rule?.expr).toContain(metric);
    const [, count, unit] = / for (\d+) (min|s)\b/.exec(when) ?? [];
    const lasting = count === undefined ? undefined : `${count}${unit === "min" ? "m" : "s"}`;
    expect([name, rule?.for]).toEqual([name, lasting]);
  }
});
