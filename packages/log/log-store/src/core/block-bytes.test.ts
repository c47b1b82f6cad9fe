import { expect, test } from "vitest";
import { blockBytesOf } from "./block-bytes.ts";

const FUSE = 0x65735546;
const ZFS = 0x2fc12fc1;
const MIB = 1024 * 1024;

test.each([
  ["ext4", { type: 0xef53, bsize: 4096 }, 4096],
  ["a bind mount of Docker Desktop", { type: FUSE, bsize: MIB, frsize: 16_384 }, 16_384],
  ["the same on a runtime without `frsize`", { type: FUSE, bsize: MIB }, 4096],
  ["another file system in user space", { type: FUSE, bsize: 65_536 }, 65_536],
  ["ZFS with large records", { type: ZFS, bsize: MIB }, MIB],
])("%s counts its blocks in its own unit", (_name, stats, expected) => {
  expect(blockBytesOf(stats)).toBe(expected);
});
