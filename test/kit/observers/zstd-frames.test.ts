import { blockCodec } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { hasText, zstdFramesIn } from "./zstd-frames.ts";

const TEXT = "a secret, a secret, a secret of ann";
const FILLER = "the events of others, ".repeat(50);

const frameOf = (content: string | Uint8Array) =>
  Buffer.from(blockCodec.compress(Buffer.from(content)));
const fileOf = (...parts: Uint8Array[]) =>
  Buffer.concat(parts.flatMap((part) => [Buffer.from("header"), part]));

test.for([
  ["in a frame", fileOf(frameOf(FILLER), frameOf(FILLER + TEXT), frameOf(FILLER))],
  ["in a frame within a frame", fileOf(frameOf(fileOf(frameOf(FILLER + TEXT))))],
  ["after a torn frame", fileOf(frameOf(FILLER).subarray(0, 12), frameOf(FILLER + TEXT))],
  ["after 300 KB of one byte", fileOf(frameOf(" ".repeat(300_000) + FILLER + TEXT), Buffer.of(1))],
])("a text is found %s", ([, file]) => {
  expect(file.includes(TEXT)).toBe(false);
  expect(hasText(file, TEXT)).toBe(true);
  expect(hasText(file, "a secret of bob")).toBe(false);
});

test("a text is found across two slices, wherever it is cut and whichever is compressed", () => {
  const forms = [frameOf, (text: string) => Buffer.from(text)];
  for (let cut = 1; cut < TEXT.length; cut++) {
    const [head, tail] = [FILLER + TEXT.slice(0, cut), "\0".repeat(50) + TEXT.slice(cut) + FILLER];
    for (const [first, second] of forms.flatMap((one) => forms.map((other) => [one, other]))) {
      const file = fileOf(frameOf(FILLER), first(head), second(tail));
      expect([hasText(file, TEXT), hasText(file, "a secret of bob")]).toEqual([true, false]);
    }
  }
});

test("a frame's positions enclose exactly its bytes", () => {
  const frame = frameOf(FILLER);
  expect(zstdFramesIn(fileOf(frame, Buffer.of(1)))).toEqual([
    { position: 6, endPosition: 6 + frame.length, content: Buffer.from(FILLER) },
  ]);
});
