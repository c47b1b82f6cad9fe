import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { IdleCollector } from "./idle-collector.ts";

const LOAD = { busyShare: 0.5, bytes: 300 };
const IDLE = { busyShare: 0.01 };

/** A process that starts with 100 bytes, and has `keptBytes` after a collection. */
function watchedProcess({ keptBytes = 100, collectionMs = 10, availableBytes = 2 ** 31 - 1 } = {}) {
  const time = new ManualTime();
  const state = { workedMs: 0, bytes: 100, collections: 0 };
  const collector = new IdleCollector(time, {
    availableBytes,
    workedMs: () => state.workedMs,
    residentBytes: () => state.bytes,
    shrinkHeap: () => {
      state.collections++;
      state.workedMs += collectionMs;
      state.bytes = keptBytes;
    },
  });
  /** Returns the number of collections in that time. */
  const run = (seconds: number, phase: { busyShare: number; bytes?: number }): number => {
    state.collections = 0;
    state.bytes = phase.bytes ?? state.bytes;
    for (let second = 0; second < seconds; second++) {
      state.workedMs += 1_000 * phase.busyShare;
      time.advance(1_000);
    }
    return state.collections;
  };
  return { collector, run };
}

describe("the idle collector", () => {
  it("collects in the second half of the minute after each load, and at no other time", () => {
    const { run } = watchedProcess();
    for (let load = 0; load < 2; load++) {
      expect([run(90, LOAD), run(30, IDLE), run(30, IDLE), run(600, IDLE)]).toEqual([0, 0, 3, 0]);
    }
  });

  it("waits for a quarter of an hour without load if the process has 2 GiB", () => {
    const { run } = watchedProcess({ availableBytes: 2 ** 31 });
    expect([run(60, LOAD), run(880, IDLE), run(8, LOAD), run(880, IDLE)]).toEqual([0, 0, 0, 0]);
    expect([run(60, IDLE), run(3_600, IDLE)]).toEqual([3, 0]);
  });

  it("leaves a process alone that has hardly grown", () => {
    const { run } = watchedProcess();
    expect([run(60, { ...LOAD, bytes: 110 }), run(600, IDLE)]).toEqual([0, 0]);
  });

  it("leaves the garbage of a steady light load to V8", () => {
    const { run } = watchedProcess();
    expect([run(60, IDLE), run(600, { ...IDLE, bytes: 300 })]).toEqual([0, 0]);
  });

  it("pauses when the load returns", () => {
    const { run } = watchedProcess();
    expect([run(60, LOAD), run(32, IDLE), run(600, LOAD)]).toEqual([0, 1, 0]);
  });

  it("does not start over because of its own work on a large heap that stays large", () => {
    const { run } = watchedProcess({ keptBytes: 300, collectionMs: 1_000 });
    expect([run(60, LOAD), run(60, IDLE), run(600, IDLE)]).toEqual([0, 3, 0]);
  });

  it("does nothing after its stop", () => {
    const { collector, run } = watchedProcess();
    run(60, LOAD);
    collector.stop();
    expect(run(600, IDLE)).toBe(0);
  });
});
