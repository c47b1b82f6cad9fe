import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { LOAD_INTERVAL_MS, LoadWatch } from "./load-watch.ts";

test("the load follows records, syncs, the event loop and the log store", () => {
  const time = new ManualTime();
  let stalledMs = 0;
  const clock = { wallMs: () => 0, monotonicMs: () => time.monotonicMs() + stalledMs };
  const counts = { recordWrites: 0, walSyncs: 100, sumSyncMs: 200 };
  const flags = { isOverloaded: false, isDiskFull: false };
  const watch = new LoadWatch({ clock, timers: time }, () => ({ ...counts, ...flags }));
  const interval = (recordWrites: number, syncMs: number) => {
    counts.recordWrites += recordWrites;
    counts.walSyncs++;
    counts.sumSyncMs += syncMs;
    time.advance(LOAD_INTERVAL_MS);
    return watch.load();
  };
  expect(watch.load()).toBe("busy");
  expect([interval(0, 50), interval(1, 5), interval(1, 7)]).toEqual(["idle", "busy", "disk"]);
  stalledMs = 30;
  expect([interval(1, 2), interval(1, 2)]).toEqual(["loop", "busy"]);
  flags.isOverloaded = true;
  expect(interval(1, 2)).toBe("producers");
  flags.isDiskFull = true;
  expect(Array.from({ length: 11 }, () => interval(0, 2)).slice(-2)).toEqual(["busy", "idle"]);
});
