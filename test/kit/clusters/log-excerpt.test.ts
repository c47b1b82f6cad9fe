import { expect, it } from "vitest";
import { logExcerpt, parseLogLine } from "./log-excerpt.ts";

const line = (level: number, msg: string, fields = {}) =>
  JSON.stringify({ level, time: 1_500, broker: 1, msg, ...fields });
const shownOf = (lines: string[]) =>
  logExcerpt("broker 1", lines.map(parseLogLine)).split("\n  ").slice(1);

it("puts warnings, errors and plain text before other lines", () => {
  const lines = [line(30, "ready"), line(40, "slow", { peer: 2 }), "TypeError: x", line(50, "end")];
  expect(shownOf(lines)).toEqual([
    "00:00:01.500 warn slow peer=2",
    "error TypeError: x",
    "00:00:01.500 error end",
    "00:00:01.500 info ready",
  ]);
});

it("keeps an early error, and limits the number and the length of lines", () => {
  const chatter = Array.from({ length: 100 }, (_, at) => line(30, `${at} ${"x".repeat(1_000)}`));
  const shown = shownOf([line(50, "the cause"), ...chatter]);
  expect(shown.map(({ length }) => length).slice(1)).toEqual([240, 240, 240, 240, 240]);
  expect(shown[0]).toContain("the cause");
  expect(shown.at(-1)).toContain("info 99 ");
});
