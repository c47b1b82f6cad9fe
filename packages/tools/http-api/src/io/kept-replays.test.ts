import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { KeptReplays } from "./kept-replays.ts";
import { MemoryBudget } from "./memory-budget.ts";

const MIB = 1024 * 1024;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const timers = {
    after(delayMs: number, task: () => void) {
      const handle = setTimeout(task, delayMs);
      return { cancel: () => clearTimeout(handle) };
    },
  };
  const memory = new MemoryBudget(32 * MIB, timers);
  const kept = new KeptReplays({ timers, clock: { monotonicMs: () => Date.now() } }, memory.spare);
  const keep = (place: string, replay = { keptMs: 0, close: vi.fn() }) => {
    kept.keep(place, replay, 4 * MIB);
    return replay;
  };
  return { memory, kept, keep };
}

it("closes the oldest replays when newer ones or requests need their memory", () => {
  const { memory, keep } = setUp();
  const replays = ["a", "b", "c", "d", "e"].map((place) => keep(place));
  const closeCounts = () => replays.map(({ close }) => close.mock.calls.length);
  expect(closeCounts()).toEqual([1, 0, 0, 0, 0]);
  const lease = memory.lease("write");
  lease.growTo(6 * MIB);
  expect(closeCounts()).toEqual([1, 1, 1, 0, 0]);
  lease.growTo(30 * MIB);
  expect([closeCounts(), memory.spare.usedBytes]).toEqual([[1, 1, 1, 1, 1], 0]);
});

it("closes a replay once its waits add up to the limit", () => {
  const { memory, kept, keep } = setUp();
  const replay = keep("a");
  vi.advanceTimersByTime(GATEWAY_LIMITS.keptMs - 10);
  keep("b", kept.take("a"));
  vi.advanceTimersByTime(9);
  expect(replay.close).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(replay.close).toHaveBeenCalledOnce();
  expect([kept.take("b"), memory.spare.usedBytes]).toEqual([undefined, 0]);
});

it("keeps one replay for a place, and gives it to one request", () => {
  const { kept, keep } = setUp();
  const [first, second] = [keep("a"), keep("a")];
  expect(second.close).toHaveBeenCalledOnce();
  expect([kept.take("a"), kept.take("a")]).toEqual([first, undefined]);
});
