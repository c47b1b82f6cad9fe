import process from "node:process";
import { afterEach, expect, it, vi } from "vitest";
import { figuresOf, type Measured } from "../kafka/workload.ts";
import { isSteady, warmUp } from "./warm-up.ts";

function run(clientUs: number, brokersUs: number, title = "row"): Measured {
  return figuresOf(title, { elapsedMs: 1, recordCount: 1, clientUs, brokersUs });
}

afterEach(() => vi.restoreAllMocks());

it.each([
  [[10, 10, 10], true],
  [[30, 20, 10, 11, 9.7], true],
  [[10, 10], false],
  [[10, 9.7, 9.4], false],
  [[10, 10, 12], false],
  [[10, 8, 10], false],
  [[0, 0, 0], false],
])("periods that cost %j are steady: %s", (costs, expected) => {
  expect(isSteady(costs.map((cost) => [run(cost, 100)]))).toBe(expected);
  expect(isSteady(costs.map((cost) => [run(100, cost)]))).toBe(expected);
});

it("a costly row does not hide that a cheap one still gets faster", () => {
  const periods = [1, 0.9, 0.8].map((cost) => [{ ...run(cost, 1), ...run(500, 500, "costly") }]);
  expect(isSteady(periods)).toBe(false);
});

it("neither one slow run nor a row that has failed decides", () => {
  const first = [{ ...run(1, 1), ...run(5, 5, "fails later") }];
  expect(isSteady([first, [run(1, 1), run(9, 9), run(1, 1)], [run(1, 1)]])).toBe(true);
});

/** Warms a side whose runs take ten seconds each. */
function warm(measuredAt: (seconds: number) => Measured, secondsMax = 600): Promise<string> {
  let seconds = 0;
  vi.spyOn(process, "uptime").mockImplementation(() => seconds);
  vi.spyOn(console, "error").mockImplementation(() => {});
  const measure = () => Promise.resolve(measuredAt((seconds += 10)));
  return warmUp({ name: "Kafka", measure }, { periodSeconds: 20, secondsMax });
}

it("a side is warmed for as long as it gets faster", async () => {
  const note = await warm((seconds) => run(1, Math.max(100, 300 - seconds)));
  expect(note).toBe("Kafka: steady after a warm-up of 240 s.");
});

it("the report says when the warm-up has reached its limit", async () => {
  const note = await warm((seconds) => run(1, 0.99 ** seconds), 100);
  expect(note).toMatch(/^NOT STEADY Kafka: the warm-up reached its limit of 100 s/);
});

it("a side whose rows all fail is not tried again", async () => {
  expect(await warm(() => ({}))).toBe("NOT STEADY Kafka: every row failed.");
});
