import { expect, it } from "vitest";
import { isMessageId, KeyHasher, viewOf } from "./key-hash.ts";

const hasher = new KeyHasher([0x03020100, 0x07060504]);

it("begins like HalfSipHash-1-3's published vectors", () => {
  const inputs = [0, 1, 2, 4, 9].map((length) => Uint8Array.from({ length }, (_, at) => at));
  const firsts = inputs.map((bytes) => hasher.hash("key", bytes)[0]);
  expect(firsts).toEqual([0x5814c896, 0xe7e864ca, 0xbc4b0e30, 0x7e059ea6, 0xc839caed]);
});

it("changes each of its bits for about half of the keys when their last bit changes", () => {
  const changedCounts = Array.from({ length: 96 }, () => 0);
  for (let number = 0; number < 4_096; number++) {
    const one = hasher.hash("key", Uint8Array.of(number, number >> 8, 0)).slice();
    const other = hasher.hash("key", Uint8Array.of(number, number >> 8, 0x80));
    for (let bit = 0; bit < 96; bit++) {
      changedCounts[bit]! += ((one[bit >> 5]! ^ other[bit >> 5]!) >>> bit) & 1;
    }
  }
  const uneven = changedCounts.flatMap((count, bit) => (Math.abs(count - 2_048) > 160 ? bit : []));
  // That bit tells an id from a key.
  expect(uneven).toEqual([64]);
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
    expect(hasher.hashPart("key", viewOf(bytes), 3, end)).toEqual(alone);
  }
});
