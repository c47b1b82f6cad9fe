import { SeededRandom } from "@stratalog/base";
import { PRODUCER_ID_BLOCK } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { ProducerIdSkips } from "./producer-id-skips.ts";

const NOW_MS = Date.UTC(2030, 0, 1);
const random = new SeededRandom(1);

/** A controller that has just started, and whose clock stands still. */
function controllerAt(wallMs: number): ProducerIdSkips {
  return new ProducerIdSkips({ clock: { wallMs: () => wallMs, monotonicMs: () => 0 }, random });
}

/** The counter after some blocks. */
function allocate(controller: ProducerIdSkips, from: number, blockCount: number): number {
  let counter = from;
  for (let n = 0; n < blockCount; n++) counter = controller.firstId(counter) + PRODUCER_ID_BLOCK;
  return counter;
}

describe("producer ids", () => {
  it("begin above all that a restore has forgotten", () => {
    const copied = allocate(controllerAt(NOW_MS), 1, 1);
    const forgotten = allocate(controllerAt(NOW_MS + 1_000), copied, 100);
    expect(controllerAt(NOW_MS + 2_000).firstId(copied)).toBeGreaterThan(forgotten);
  });

  it.each([
    ["stands at 1970", 0],
    ["is behind the counter", NOW_MS - 86_400_000],
    ["is centuries ahead", Date.UTC(2500, 0, 1)],
  ])("differ after each of many restores when the clock %s", (_, wallMs) => {
    const copied = allocate(controllerAt(NOW_MS), 1, 1);
    const firsts = Array.from({ length: 100 }, () => controllerAt(wallMs).firstId(copied));
    let free = copied;
    for (const first of firsts.toSorted((a, b) => a - b)) {
      expect(first).toBeGreaterThanOrEqual(free);
      free = first + PRODUCER_ID_BLOCK;
    }
    expect(free).toBeLessThan(2 ** 50);
  });

  it("are skipped once by a controller, not at each block", () => {
    const controller = controllerAt(0);
    const counter = allocate(controller, 1, 1);
    expect(allocate(controller, counter, 50)).toBe(counter + 50 * PRODUCER_ID_BLOCK);
  });

  it("stay below 2^51 through five million starts after the latest clock that counts", () => {
    let counter = 2 ** 50;
    for (let n = 0; n < 5_000_000; n++) counter = allocate(controllerAt(NOW_MS), counter, 1);
    expect(counter).toBeLessThan(2 ** 51 - 2 ** 48);
  });
});
