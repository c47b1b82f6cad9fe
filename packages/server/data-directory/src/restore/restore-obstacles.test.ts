import { expect, test } from "vitest";
import { restoreObstacles } from "./restore-obstacles.ts";

function obstacles(from: string, losses = {}, resume: string[] = []): string {
  const consumers = [{ kind: "group", name: "billing", from }];
  const resumption = { consumers, rewind: [], keepNewest: [], resume };
  const plan = { allowsGaps: true, emptyTopics: [], partitions: [], resumption, ...losses };
  return restoreObstacles(plan)
    .map(({ message }) => message)
    .join();
}

const SCRATCH = { emptyTopics: ["scratch"] };

test("a group needs a choice only if output may be lost", () => {
  expect(obstacles("verified")).toBe("");
  expect(obstacles("verified", { partitions: [{ topic: "restored-before", gaps: [{}] }] })).toBe(
    "",
  );
  expect(obstacles("verified", SCRATCH)).toMatch(/lost output in scratch .* group billing/);
  expect(obstacles("verified", SCRATCH, ["billing"])).toBe("");
  for (const from of ["start", "newest"]) expect(obstacles(from, SCRATCH)).toBe("");
});

test("--resume does not accept that work is skipped", () => {
  expect(obstacles("unverified", {}, ["*"])).toMatch(/work may be skipped.* group billing/);
});
