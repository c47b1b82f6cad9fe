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

it("gives a part of an array the hash of those bytes alone", () => {
  const bytes = Uint8Array.from({ length: 20 }, (_, at) => 255 - at);
  for (let end = 3; end < bytes.length; end++) {
    const alone = hasher.hash("key", bytes.slice(3, end)).slice();
    expect(hasher.hash("key", bytes, 3, end)).toEqual(alone);
  }
});
