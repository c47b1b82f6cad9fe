import { expect, it } from "vitest";
import { type LogFields, silentLogger } from "./ports/logger.ts";
import { RefusalLog } from "./refusal-log.ts";

function rig(repeatMs?: number) {
  const lines: LogFields[] = [];
  const time = { nowMs: 0 };
  const log = new RefusalLog(
    { ...silentLogger, warn: (fields) => lines.push(fields) },
    { monotonicMs: () => time.nowMs, wallMs: () => 0 },
    repeatMs,
  );
  return { lines, time, refuse: (kind: string) => log.warn(kind, { kind }, "refused") };
}

it("logs each kind at once, and its repeats every ten seconds with their number", () => {
  const { lines, time, refuse } = rig();
  for (const kind of ["a", "a", "a", "b"]) refuse(kind);
  time.nowMs = 9_999;
  refuse("a");
  time.nowMs = 10_000;
  refuse("a");
  expect(lines).toEqual([
    { kind: "a", others: 0 },
    { kind: "b", others: 0 },
    { kind: "a", others: 3 },
  ]);
});

it("logs ten kinds a second, and one that was left out when it comes again", () => {
  const { lines, time, refuse } = rig();
  for (let kind = 0; kind < 100; kind++) refuse(`${kind}`);
  expect(lines).toHaveLength(10);
  time.nowMs = 1_000;
  refuse("99");
  expect(lines.at(-1)).toEqual({ kind: "99", others: 1 });
});

it("forgets the kinds that came longest ago", () => {
  const { lines, time, refuse } = rig();
  for (let kind = 0; kind < 1_000; kind++) refuse(`${kind}`);
  time.nowMs = 1_000;
  refuse("0");
  expect(lines.at(-1)).toEqual({ kind: "0", others: 0 });
});

it("a log with a longer time between repetitions waits for that time", () => {
  const { lines, time, refuse } = rig(60_000);
  for (; time.nowMs <= 60_000; time.nowMs += 1_000) refuse("a");
  expect(lines.map(({ others }) => others)).toEqual([0, 59]);
});
