// Copies the CPU times of the last run of the system tier, or of a shard of it, into the list of costs.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tools.mjs";
import { COSTS_PATH, readCosts, USUAL_CPU_SECONDS } from "./costs.mjs";
import { testFiles } from "./tiers.mjs";

const costs = readCosts();
const times = readFileSync(join(root, "test-results", "times-system.tsv"), "utf8");
for (const row of times.split("\n")) {
  const [, cpuSeconds, , result, path] = row.split("\t");
  if (result === "passed" && cpuSeconds !== "unknown") costs[path] = Math.round(Number(cpuSeconds));
}
const expensive = testFiles().filter((path) => costs[path] > USUAL_CPU_SECONDS);
// A list of names makes `JSON.stringify` write only those properties, in that order.
writeFileSync(COSTS_PATH, `${JSON.stringify(costs, expensive.toSorted(), 2)}\n`);
