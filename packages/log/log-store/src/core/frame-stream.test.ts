import { expect, test } from "vitest";
import { dataFrame, plainFrame } from "../testing/frames.ts";
import { encodeFrame } from "./frame-codec.ts";
import { FrameStream } from "./frame-stream.ts";

const GROUP = 5;
const FRAMES = [
  plainFrame({ term: 1, index: 1, baseOffset: 0 }, "noop"),
  dataFrame({ term: 1, index: 2, baseOffset: 0 }, new Uint8Array(90).fill(2), [1]),
  plainFrame({ term: 1, index: 3, baseOffset: 1 }, "command", new Uint8Array(150).fill(3)),
  plainFrame({ term: 2, index: 4, baseOffset: 1 }, "noop"),
];
const BYTES = Uint8Array.from(
  FRAMES.flatMap((frame) => encodeFrame(GROUP, frame).flatMap((part) => [...part])),
);

function stream(bytes: Uint8Array, pieceBytes: number) {
  const frameStream = new FrameStream(GROUP);
  const payloads: string[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const { frames, error, release } = frameStream.push(bytes.subarray(at, at + pieceBytes));
    payloads.push(...frames.map(({ payload }) => payload.join()));
    release();
    if (error !== undefined) return { payloads, code: error.code };
  }
  return { payloads };
}

test("pieces of every size give the same frames", () => {
  const payloads = FRAMES.map(({ payload }) => payload.join());
  for (let size = 1; size <= BYTES.length; size++)
    expect(stream(BYTES, size)).toEqual({ payloads });
});

test.each([7, 1_000])(
  "a flipped bit in any byte ends the stream before its frame (pieces of %i)",
  (size) => {
    const frameOfByte = FRAMES.flatMap((frame, at) =>
      Array.from({ length: frame.byteLength }, () => at),
    );
    for (const [position, frame] of frameOfByte.entries()) {
      const flipped = BYTES.map((byte, at) => (at === position ? byte ^ (1 << (at % 8)) : byte));
      const { payloads, code } = stream(flipped, size);
      expect([payloads.length, code], `byte ${position}`).toEqual([frame, "CORRUPT_BATCH"]);
    }
  },
);
