import { expect, it } from "vitest";
import { isMessageId, KeyHasher } from "./key-hash.ts";

const hasher = new KeyHasher([0x03020100, 0x07060504]);

it("begins like HalfSipHash's published vector", () => {
  const [first, second] = hasher.hash("key", new Uint8Array(0));
  expect([first, second]).toEqual([0x591f8d21, 0xc83cb8b9]);
});

it("differs for every length of zeros, and between a key and an id", () => {
  const zeros = Array.from({ length: 40 }, (_, length) => new Uint8Array(length));
  const hashes = zeros.flatMap((bytes) => [
    hasher.hash("key", bytes).slice(),
    hasher.hash("id", bytes).slice(),
  ]);
  expect(new Set(hashes.map(String)).size).toBe(80);
  expect(hashes.filter(isMessageId)).toHaveLength(40);
});
