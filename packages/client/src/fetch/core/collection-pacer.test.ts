import { expect, test } from "vitest";
import { CollectionPacer } from "./collection-pacer.ts";

const MIB = 1024 * 1024;

/** A reader whose buffers die at once, unless it keeps them. */
function reader({ keeps = false } = {}) {
  const state = { nowMs: 0, bufferBytes: 0, lookCount: 0, collectionCount: 0 };
  const heap = {
    bufferBytes() {
      state.lookCount++;
      return state.bufferBytes;
    },
    collectYoung() {
      state.collectionCount++;
      if (!keeps) state.bufferBytes = 0;
    },
  };
  const pacer = new CollectionPacer(heap);
  function receive(mib: number, mibPerSecond: number, buffers = [{ heldBytes: 0 }]): void {
    for (let count = 0; count < 2 * mib; count++) {
      state.nowMs += 500 / mibPerSecond;
      state.bufferBytes += MIB / 2;
      pacer.received(MIB / 2, buffers[count % buffers.length], state.nowMs);
    }
  }
  return { state, receive };
}

test.each([
  ["a short read", 30, 1_000],
  ["a slow reader", 10_000, 3],
])("leaves the heap alone for %s", (_name, mib, mibPerSecond) => {
  const { state, receive } = reader();
  receive(mib, mibPerSecond);
  expect(state).toMatchObject({ lookCount: 0, collectionCount: 0 });
});

test.each([false, true])("collects for every 5 MiB of a fast reader (keeps: %s)", (keeps) => {
  const { state, receive } = reader({ keeps });
  receive(540, 500);
  expect(state.collectionCount).toBeGreaterThan(85);
  expect(state.collectionCount).toBeLessThan(105);
});

test("adds no collection where the application causes enough", () => {
  const { state, receive } = reader();
  for (let round = 0; round < 100; round++, state.bufferBytes = 0) receive(4, 500);
  expect(state.collectionCount).toBe(0);
});

test("lets no unread buffer meet two collections, until those readers have ended", () => {
  const { state, receive } = reader();
  const buffers = Array.from({ length: 3 }, () => ({ heldBytes: 8 * MIB }));
  receive(1_000, 500, buffers);
  expect(state.collectionCount).toBeGreaterThan(10);
  expect(state.collectionCount).toBeLessThan(1_000 / 24);
  state.collectionCount = 0;
  receive(1_000, 500);
  expect(state.collectionCount).toBeGreaterThan(150);
});

test("collects less often while the pushes of several streams arrive side by side", () => {
  const { state, receive } = reader();
  receive(1_000, 500, [{ heldBytes: 0 }, { heldBytes: 0 }, { heldBytes: 0 }]);
  expect(state.collectionCount).toBeGreaterThan(30);
  expect(state.collectionCount).toBeLessThan(1_000 / 24);
});

test("ends after a reader has slowed down", () => {
  const { state, receive } = reader();
  receive(1_000, 500);
  receive(20, 1);
  const { lookCount } = state;
  receive(100, 1);
  expect(state.lookCount).toBe(lookCount);
});
