import { SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { expect, it, vi } from "vitest";
import { PAST_CLOCKS_MAX } from "./clock-history.ts";
import { WatchedClock } from "./watched-clock.ts";

const HOUR_MS = 3_600_000;

class Machine {
  nowMs = 0;
  offMs = 0;
  monotonicMs = () => this.nowMs;
  wallMs = () => 1_700_000_000_000 + this.nowMs + this.offMs;
}

it("lets no timestamp look as old as a window before it is, whatever jumps and restarts follow", () => {
  const [machine, random] = [new Machine(), new SeededRandom(testSeed())];
  let clock = new WatchedClock(machine);
  const stamps = [];
  for (let step = 0; step < 500; step++) {
    stamps.push({ wallMs: clock.wallMs(), atMs: machine.nowMs });
    const saved = clock.save();
    machine.nowMs += random.below(60_000);
    // Mostly forward, which makes the history grow.
    machine.offMs += (random.below(8) - 1) * HOUR_MS;
    if (random.below(5) === 0) (clock = new WatchedClock(machine)).restore(saved);
    const windowMs = random.below(3 * HOUR_MS);
    const endMs = clock.slowestWallMs(windowMs, "ignored") - windowMs;
    const young = stamps.filter(({ atMs }) => machine.nowMs - atMs < windowMs);
    expect(young.filter(({ wallMs }) => wallMs <= endMs)).toEqual([]);
  }
  expect(clock.save().uptime.length).toBeLessThanOrEqual(PAST_CLOCKS_MAX);
});

it("trusts the wall clock again one window after a jump", () => {
  const machine = new Machine();
  const clock = new WatchedClock(machine);
  machine.offMs = HOUR_MS;
  expect(clock.slowestWallMs(1_000, "counted")).toBe(machine.wallMs() - HOUR_MS);
  machine.nowMs += 1_001;
  expect(clock.slowestWallMs(1_000, "counted")).toBe(machine.wallMs());
});

it("leaves out a clock that is too far behind to have made the timestamps in question", () => {
  const [machine, unset] = [new Machine(), new Machine()];
  unset.offMs = -unset.wallMs();
  const clock = new WatchedClock(machine);
  clock.hear(new WatchedClock(unset).report(), 0, 20_000);
  expect(clock.slowestWallMs(1_000, "counted", machine.wallMs())).toBe(machine.wallMs());
  expect(clock.slowestWallMs(1_000, "counted", 0)).toBe(0);
});

it("never leaves out the clock that made a timestamp", () => {
  const [machine, random] = [new Machine(), new SeededRandom(testSeed())];
  let clock = new WatchedClock(machine);
  const stamps = [];
  for (let step = 0; step < 200; step++) {
    stamps.push({ wallMs: clock.wallMs(), atMs: machine.nowMs });
    const saved = clock.save();
    machine.nowMs += random.below(60_000);
    machine.offMs = (random.below(400_000) - 200_000) * HOUR_MS;
    if (random.below(5) === 0) (clock = new WatchedClock(machine)).restore(saved);
    const tooOld = stamps.filter(({ wallMs, atMs }) => {
      const ageMs = machine.nowMs - atMs;
      return clock.slowestWallMs(ageMs, "ignored", wallMs) - wallMs > ageMs;
    });
    expect(tooOld).toEqual([]);
  }
});

it("lets a clock that is set on purpose skip retention, but not the deduplication window", () => {
  const machine = Object.assign(new Machine(), { isSetOnPurpose: true });
  const clock = new WatchedClock(machine);
  machine.offMs = HOUR_MS;
  expect(clock.slowestWallMs(1_000, "counted")).toBe(machine.wallMs());
  expect(clock.slowestWallMs(1_000, "ignored")).toBe(machine.wallMs() - HOUR_MS);
});

it("takes neither a pause of the process nor a slow answer for a wrong clock", () => {
  const machine = new Machine();
  const clock = new WatchedClock(machine);
  clock.onJump = vi.fn();
  const report = clock.report();
  vi.spyOn(machine, "monotonicMs").mockImplementationOnce(() => (machine.nowMs += 8_000) - 8_000);
  clock.wallMs();
  expect(clock.hear(report, 0, 20_000)).toBe(0);
  expect(clock.onJump).not.toHaveBeenCalled();
});

it("learns how another broker's clock was set earlier", () => {
  const machine = new Machine();
  const other = new WatchedClock(machine);
  machine.offMs = HOUR_MS;
  const clock = new WatchedClock(machine);
  clock.hear(other.report(), 0, 20_000);
  expect(clock.slowestWallMs(1_000, "counted")).toBe(machine.wallMs() - HOUR_MS);
  expect(clock.report().own).toEqual([]);
});

// Clocks are given as the hours by which they are ahead.
it.each([
  ["outvotes its own clock that is ahead", 9, [0, 0], 0],
  ["outvotes its own clock that is behind", -9, [0, 0], 0],
  ["outvotes a peer that is behind", 0, [-9, 0], 0],
  ["follows a majority at once", 9, [9, 0], 9],
  ["decides a tie against its own jump", 9, [0], 0],
  ["decides a tie for its own steady clock", 0, [-9], 0],
  ["doubts a jump that no peer confirms", 9, [], 0],
])("the agreed time %s", (_claim, own, peers, agreed) => {
  const machine = new Machine();
  const clock = new WatchedClock(machine);
  machine.nowMs += HOUR_MS;
  const trueMs = machine.wallMs();
  for (const [peer, hours] of peers.entries()) {
    clock.countVote(peer as never, trueMs + hours * HOUR_MS, machine.nowMs);
  }
  machine.offMs = own * HOUR_MS;
  expect(clock.agreedWallMs()).toBe(trueMs + agreed * HOUR_MS);
  machine.nowMs += 300_001;
  expect(clock.agreedWallMs()).toBe(machine.wallMs());
});

it("a broker that has just started believes a slower peer, but not a slow answer", () => {
  const machine = new Machine();
  const clock = new WatchedClock(machine);
  machine.nowMs = 8_000;
  clock.countVote(2 as never, machine.wallMs() - 7_000, 0);
  expect(clock.agreedWallMs()).toBe(machine.wallMs());
  clock.countVote(2 as never, machine.wallMs() - HOUR_MS, machine.nowMs);
  expect(clock.agreedWallMs()).toBe(machine.wallMs() - HOUR_MS);
});
