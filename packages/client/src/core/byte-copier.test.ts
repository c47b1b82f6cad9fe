import { expect, test } from "vitest";
import { ByteCopier } from "./byte-copier.ts";

const valueOf = (at: number): Buffer => Buffer.from(`value ${at}`);
const transfer = (bytes: Uint8Array) => structuredClone(bytes, { transfer: [bytes.buffer] });
const copiesBy = (copier: ByteCopier, count: number): Uint8Array[] =>
  Array.from({ length: count }, (_none, at) => copier.copy(valueOf(at)));
const bufferCount = (copies: Uint8Array[]): number => new Set(copies.map((c) => c.buffer)).size;

test("small copies share buffers after the trial, and large ones never do", () => {
  const copier = new ByteCopier();
  const copies = copiesBy(copier, 10_000);
  expect(copies).toStrictEqual(copies.map((_copy, at) => valueOf(at)));
  expect(bufferCount(copies.slice(0, 1_000))).toBe(1_000);
  expect(bufferCount(copies.slice(1_000))).toBeLessThan(10);
  expect(copier.copy(new Uint8Array(3_000)).buffer.byteLength).toBe(3_000);
});

test.for([10, 2_000])("no copies share a buffer after a transfer of copy %i", (count) => {
  const copier = new ByteCopier();
  transfer(copiesBy(copier, count)[count - 1]);
  expect(bufferCount(copiesBy(copier, 3_000))).toBe(3_000);
});
