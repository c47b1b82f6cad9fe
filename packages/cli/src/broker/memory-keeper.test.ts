import { describe, expect, it } from "vitest";
import { CHECK_MS, MemoryKeeper, type MemoryStep } from "./memory-keeper.ts";

const MIB = 1024 * 1024;
const RELEASE = ["trim", "collect", "trim"];

/** What a process does in each second. */
interface Phase {
  readonly cpuMs: number;
  readonly garbageMib?: number;
  /** Memory that V8 does not know of, and that the C library keeps. */
  readonly nativeMib?: number;
}

const IDLE = { cpuMs: 1 };
const LIGHT = { cpuMs: 30, garbageMib: 0.2 };
const BATCHES = { cpuMs: 1_000, garbageMib: 17 };

/** A broker a minute after its start. V8 collects its garbage at 200 MiB. */
function startedBroker(heapMib = 30) {
  const keeper = new MemoryKeeper();
  const state = { cpuMs: 0, garbageMib: 0, keptMib: 0, peakGarbageMib: 0 };
  const run = (seconds: number, phase: Phase): MemoryStep[] => {
    const steps: MemoryStep[] = [];
    const each = CHECK_MS / 1_000;
    for (let second = 0; second < seconds; second += each) {
      state.cpuMs += each * phase.cpuMs;
      state.garbageMib = (state.garbageMib + each * (phase.garbageMib ?? 0)) % 200;
      state.peakGarbageMib = Math.max(state.peakGarbageMib, state.garbageMib);
      state.keptMib = Math.max(state.keptMib, state.garbageMib) + each * (phase.nativeMib ?? 0);
      const step = keeper.check({
        cpuMs: state.cpuMs,
        heapBytes: heapMib * MIB,
        bufferBytes: state.garbageMib * MIB,
        residentBytes: (80 + heapMib + state.keptMib) * MIB,
      });
      if (step === "collect") state.garbageMib = 0;
      if (step === "trim") state.keptMib = state.garbageMib;
      if (step !== undefined) steps.push(step);
    }
    return steps;
  };
  return { stepsAtStart: run(60, IDLE), run, state };
}

const collectionsIn = (steps: MemoryStep[]) => steps.filter((step) => step === "collect").length;

describe("the memory keeper", () => {
  it("releases the garbage of the start, and then leaves an idle broker alone", () => {
    const { stepsAtStart, run } = startedBroker();
    expect([stepsAtStart, run(1_800, IDLE)]).toEqual([RELEASE, []]);
  });

  it.each([
    ["had a core", BATCHES],
    ["mostly waited for a core", { ...BATCHES, cpuMs: 5 }],
  ])("releases in the second half of the minute after each load that %s", (_how, load) => {
    const { run, state } = startedBroker();
    for (let round = 0; round < 2; round++) {
      expect(run(92, load)).not.toContain("trim");
      expect([run(28, IDLE), run(32, IDLE), run(600, IDLE)]).toEqual([[], RELEASE, []]);
      expect(state.keptMib).toBe(0);
    }
  });

  it("releases after a load although a light one goes on", () => {
    const { run, state } = startedBroker();
    run(92, BATCHES);
    run(60, LIGHT);
    expect(state.keptMib).toBeLessThan(10);
  });

  it("releases memory that V8 never knew of", () => {
    const { run } = startedBroker();
    expect([run(4, { ...IDLE, nativeMib: 20 }), run(60, IDLE)].flat()).toEqual(RELEASE);
  });

  it("releases caches that have become garbage without any growth", () => {
    const { run } = startedBroker();
    expect([run(4, { cpuMs: 1_000 }), run(60, IDLE)].flat()).toEqual(RELEASE);
  });

  it("gives up a release when the load returns, and starts over after it", () => {
    const { run } = startedBroker();
    run(92, BATCHES);
    expect(run(32, IDLE)).toEqual(["trim"]);
    expect(run(60, BATCHES)).not.toContain("trim");
    expect(run(60, IDLE)).toEqual(RELEASE);
  });

  it.each([
    ["a light load", LIGHT, 30],
    ["a moderate load", { cpuMs: 300, garbageMib: 3 }, 40],
  ])("keeps the garbage of %s small", (_what, load, mibMax) => {
    const { run, state } = startedBroker();
    run(3_600, load);
    expect(state.peakGarbageMib).toBeLessThan(mibMax);
  });

  it("collects a large heap less often, because each collection takes longer", () => {
    const load = { cpuMs: 200, garbageMib: 1 };
    expect(collectionsIn(startedBroker(30).run(3_600, load))).toBeGreaterThan(100);
    expect(collectionsIn(startedBroker(600).run(3_600, load))).toBeLessThan(25);
  });
});
