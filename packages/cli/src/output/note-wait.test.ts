import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { noteWait } from "./note-wait.ts";

function watched(count?: () => number) {
  const time = new ManualTime();
  const notes: string[] = [];
  const output = {
    line: () => {},
    note: (text: string) => notes.push(text),
    fields: () => {},
    progress: () => {},
  };
  const end = noteWait(output, { text: () => "waiting", ...(count && { count }) }, time);
  return { time, notes, end };
}

it("describes a wait of more than two seconds once", async () => {
  const { time, notes } = watched();
  await time.advanceAsync(1_999);
  expect(notes).toEqual([]);
  await time.advanceAsync(10_000);
  expect(notes).toEqual(["waiting"]);
});

it("is silent after the end of a wait, and while results arrive", async () => {
  const quick = watched();
  quick.end();
  await quick.time.advanceAsync(10_000);
  expect([quick.notes, quick.time.pendingCount]).toEqual([[], 0]);
  let count = 0;
  const busy = watched(() => count);
  for (; count < 5; count++) await busy.time.advanceAsync(1_000);
  expect(busy.notes).toEqual([]);
  await busy.time.advanceAsync(4_000);
  expect(busy.notes).toEqual(["waiting"]);
});
