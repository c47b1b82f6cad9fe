// What the system tests cost. The figures are committed, so that a change selects the same tests in
// every clone, and a test that has failed is not left out of the next run.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tools.mjs";

export const COSTS_PATH = join(root, "scripts", "tests", "cpu-seconds.json");
/** What a file counts as if it is not listed, because it is new or takes no more than this. */
export const USUAL_CPU_SECONDS = 4;

/** @returns {Record<string, number>} the CPU seconds of the expensive files, by their paths */
export function readCosts() {
  return JSON.parse(readFileSync(COSTS_PATH, "utf8"));
}

/**
 * Divides test files into the cheapest, which together fit a budget, and the rest.
 * @param {string[]} paths
 * @param {number} cpuSecondsMax
 */
export function splitByCost(paths, cpuSecondsMax, costs = readCosts()) {
  const costOf = (path) => costs[path] ?? USUAL_CPU_SECONDS;
  let spent = 0;
  const cheapest = paths
    .toSorted((a, b) => costOf(a) - costOf(b))
    .filter((path) => (spent += costOf(path)) <= cpuSecondsMax);
  return { cheapest, rest: paths.filter((path) => !cheapest.includes(path)) };
}
