import { expect, test } from "vitest";
import { runYear, YEAR_COVERED } from "../kit/simulation/year/run-year.ts";

/** Together these have every event and outcome. The lab's level `year` tries other seeds. */
const SEEDS = [1, 2, 3];

test("a service starts after each event of a year, unless records that it needs are gone", async () => {
  const counts: ReadonlyMap<string, number>[] = [];
  for (const seed of SEEDS) counts.push((await runYear(seed)).covered);
  const missed = YEAR_COVERED.filter((name) => counts.every((each) => each.get(name) === 0));
  expect(missed).toEqual([]);
});
