import * as fc from "fast-check";
import { expect, test } from "vitest";
import { FetchBuffer } from "./fetch-buffer.ts";

const SIZE = 64_000;

/** A buffer, and a broker that sends all that its credit allows. */
function streamOf(count: number, isShared = true) {
  let streamCredit = SIZE;
  const buffer = new FetchBuffer(SIZE, isShared ? "paced" : "none", ({ bytes, subscriptions }) => {
    streamCredit += bytes;
    for (const change of subscriptions) credits[change.subscription] += change.bytes;
  });
  const ids = [...Array(count).keys()];
  const credits = buffer.add(ids).map(({ creditBytes }) => creditBytes || Infinity);
  const held = ids.map(() => 0);
  const push = (id: number, backlog = Infinity): number => {
    const bytes = Math.max(0, Math.min(streamCredit, credits[id], backlog));
    streamCredit -= bytes;
    credits[id] -= bytes;
    held[id] += bytes;
    buffer.receive(id, bytes);
    return bytes;
  };
  const read = (id: number, bytes = held[id]): void => {
    held[id] -= bytes;
    buffer.receive(id, 0).release(bytes);
  };
  return { buffer, held, push, read };
}

test("slow partitions together leave room for another", () => {
  const { buffer, push, read } = streamOf(8);
  for (let second = 0; second < 100; second++) {
    for (let id = 0; id < 7; id++) {
      push(id);
      read(id, 100);
    }
    buffer.tick();
    expect(push(7, 500)).toBe(500);
    read(7);
  }
});

test("a partition that is read quickly gets half of the buffer, until it slows down", () => {
  const { buffer, push, read } = streamOf(16);
  const pushes = Array.from({ length: 8 }, () => [push(0), read(0)][0]);
  expect([pushes[0], pushes.at(-1)]).toEqual([SIZE / 32, SIZE / 2]);
  buffer.tick();
  buffer.tick();
  expect([buffer.isFull(0), push(0), buffer.isFull(0)]).toEqual([false, SIZE / 32, true]);
});

test("records in use make room for more, but leave a part of the buffer to the others", () => {
  const { buffer, held, push } = streamOf(32);
  for (let round = 0; round < 200; round++) {
    for (const id of [0, 1]) buffer.receive(id, 0).use(push(id));
    if (round % 50 === 0) buffer.tick();
  }
  expect(held[0] + held[1]).toBeGreaterThan(0.7 * SIZE);
  expect(push(2, 500)).toBe(500);
});

test("a buffer that is not shared is open to one partition", () => {
  const { buffer, push } = streamOf(4, false);
  expect([push(0), push(1), buffer.isFull(1)]).toEqual([SIZE, 0, true]);
});

test("the buffer never overflows, and every partition continues once it is read", async () => {
  const step = fc.tuple(fc.constantFrom("push", "read", "tick"), fc.nat(3), fc.nat(SIZE));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.boolean(), (steps, isShared) => {
      const { buffer, held, push, read } = streamOf(4, isShared);
      for (const [what, id, bytes] of steps) {
        if (what === "push") push(id, bytes);
        else if (what === "read") read(id, Math.min(bytes, held[id]));
        else buffer.tick();
        expect(held.reduce((sum, each) => sum + each)).toBeLessThanOrEqual(SIZE);
      }
      for (const id of held.keys()) read(id);
      for (const id of held.keys()) expect(push(id, 1)).toBe(1);
    }),
  );
});

const BLOCK = 64 * 1024;
const MIB = 1024 * 1024;

test.each([
  ["none", 4 * BLOCK, 1_000, true],
  ["none", 4 * BLOCK - 1, 1, false],
  ["paced", 8 * MIB, 1_000, true],
  ["paced", MIB, 4, true],
  ["paced", MIB, 5, false],
  ["even", 8 * MIB, 32, true],
  ["even", 8 * MIB, 33, false],
] as const)("sharing %s, %i bytes, %i partitions: blocks %s", (sharing, size, count, expected) => {
  const shares = new FetchBuffer(size, sharing, () => {}).add([...Array(count).keys()], () => true);
  expect(new Set(shares.map(({ readsBlocks }) => readsBlocks))).toEqual(new Set([expected]));
});

test.each([0, 970])(
  "blocks keep an even buffer within its size, with %i later partitions",
  (more) => {
    const buffer = new FetchBuffer(8 * MIB, "even", () => {});
    const ids = [...Array(30 + more).keys()];
    const shares = [ids.slice(0, 30), ids.slice(30)].flatMap((some) =>
      buffer.add(some, () => true),
    );
    const fill = (): void => {
      for (const share of shares) {
        // The broker spends all credit but one byte, and then sends a block.
        const lastBytes = share.readsBlocks ? BLOCK : 1;
        buffer.receive(share.subscription, share.creditBytes - 1 + lastBytes);
      }
    };
    fill();
    for (const share of shares) share.release(share.heldBytes);
    fill();
    const heldBytes = shares.reduce((sum, share) => sum + share.heldBytes, 0);
    expect(heldBytes).toBeLessThanOrEqual(8 * MIB + ids.length);
    expect(heldBytes).toBeGreaterThan(8 * MIB - ids.length);
  },
);
