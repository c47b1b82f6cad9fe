import { expect, it } from "vitest";
import { OverdueErasures } from "./overdue-erasures.ts";

const HOUR_MS = 3_600_000;

function reasonOf(pending: object | undefined, owedMs?: number) {
  const eraser = { replicas: new Map([[7, { withinMs: 10 * HOUR_MS }]]), pendingOf: () => pending };
  return new OverdueErasures(eraser as never, () => owedMs).reasons.get(7);
}

it("reports a mark only after its deadline, with what holds it back", () => {
  const pending = { waitedMs: 10 * HOUR_MS, obstacle: "a job" };
  expect(reasonOf({ ...pending, ageMs: 10 * HOUR_MS })).toBeUndefined();
  expect(reasonOf({ ...pending, ageMs: 10 * HOUR_MS + 1 })).toBe("a job");
});

it("gives a new replica time for the old marks that it finds", () => {
  const ageMs = 9_000 * HOUR_MS;
  expect(reasonOf({ ageMs, waitedMs: HOUR_MS })).toBeUndefined();
  expect(reasonOf({ ageMs, waitedMs: HOUR_MS + 1 })).toContain("its pass has not finished");
});

it("gives the archive the second half of the deadline", () => {
  expect(reasonOf(undefined, 5 * HOUR_MS)).toBeUndefined();
  expect(reasonOf(undefined, 5 * HOUR_MS + 1)).toContain("the archive");
});
