import { readUint32, writeInt16, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { alignUp, readUint16, readUint64 } from "./bytes.ts";

const EDGES = [0, 1, 0xff, 0x100, 0xffff, 0x1_0000, 0x8000_0000, 0xffff_ffff];
const LONG_EDGES = [...EDGES, 0x1_0000_0000, 0x1_0000_0001, Number.MAX_SAFE_INTEGER];

test("integers are big-endian, and neighbouring bytes do not change", () => {
  for (const value of LONG_EDGES) {
    const bytes = new Uint8Array(12).fill(0xaa);
    const view = new DataView(bytes.buffer);
    writeInt64(bytes, 2, value);
    expect(view.getBigUint64(2)).toBe(BigInt(value));
    expect(readUint64(bytes, 2)).toBe(value);
    if (value <= 0xffff_ffff) {
      writeInt32(bytes, 2, value);
      expect([view.getUint32(2), readUint32(bytes, 2)]).toEqual([value, value]);
    }
    if (value <= 0xffff) {
      writeInt16(bytes, 2, value);
      expect([view.getUint16(2), readUint16(bytes, 2)]).toEqual([value, value]);
    }
    expect([bytes[0], bytes[1], bytes[10], bytes[11]]).toEqual([0xaa, 0xaa, 0xaa, 0xaa]);
  }
});

test("alignment gives the next multiple, and a multiple itself", () => {
  expect([0, 1, 511, 512, 513].map((value) => alignUp(value, 512))).toEqual([
    0, 512, 512, 512, 1024,
  ]);
});
