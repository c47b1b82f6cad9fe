import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { dataFrame, plainFrame } from "../testing/frames.ts";
import { FRAME_HEADER_BYTES, FRAME_PAYLOAD_BYTES_MAX, type Frame } from "./frame.ts";
import {
  batchMatchesFrame,
  createFrame,
  decodeFrame,
  decodeFrameHeader,
  encodeFrame,
  writeFrameHeader,
} from "./frame-codec.ts";

const PLACE = { term: 3, index: 12, baseOffset: 40 };
const GROUP = 9;

/** The fields as a plain object. */
function plain({ kind, term, index, baseOffset, span, payload, byteLength }: Frame): Frame {
  return { kind, term, index, baseOffset, span, payload, byteLength };
}

function bytesOf(group: number, frame: Frame): Uint8Array {
  const [header, payload] = encodeFrame(group, frame);
  const bytes = new Uint8Array(header.length + payload.length);
  bytes.set(header);
  bytes.set(payload, header.length);
  return bytes;
}

const examples: readonly Frame[] = [
  dataFrame(PLACE, new Uint8Array(20).fill(5), [100, 101, 102]),
  plainFrame(PLACE, "noop"),
  plainFrame(PLACE, "config", Uint8Array.of(1, 2, 3)),
  plainFrame({ term: 0xffff_fffe, index: 2 ** 52, baseOffset: 2 ** 51 }, "command"),
];

describe("a frame", () => {
  test.each(examples)("of kind $kind is read back as it was", (frame) => {
    const decoded = decodeFrame(GROUP, bytesOf(GROUP, frame), 0);
    expect(decoded).toMatchObject({ ok: true, endPosition: frame.byteLength });
    if (!decoded.ok) return;
    const { kind, term, index, baseOffset, span } = decoded.frame;
    const fields = { kind, term, index, baseOffset, span };
    expect(frame).toMatchObject(fields);
    expect([...decoded.frame.payload]).toEqual([...frame.payload]);
  });

  test.each(examples)("of kind $kind fails in another group", (frame) => {
    const decoded = decodeFrame(GROUP + 1, bytesOf(GROUP, frame), 0);
    expect(decoded).toEqual({ ok: false, reason: "bad-checksum" });
  });

  test.each(examples)("of kind $kind fails when any one bit is flipped", (frame) => {
    const bytes = bytesOf(GROUP, frame);
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const damaged = bytes.slice();
      damaged[bit >>> 3] = (damaged[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
      expect(decodeFrame(GROUP, damaged, 0).ok, `bit ${bit}`).toBe(false);
    }
  });

  test("encodes its header once per group", () => {
    const frame = plainFrame(PLACE, "noop");
    const [header] = encodeFrame(GROUP, frame);
    expect(encodeFrame(GROUP, frame)[0]).toBe(header);
    const [other] = encodeFrame(GROUP + 1, frame);
    expect(decodeFrameHeader(GROUP + 1, other, 0).ok).toBe(true);
    expect(decodeFrameHeader(GROUP, header, 0).ok).toBe(true);
  });

  test("that was read keeps the header that it came with", () => {
    const bytes = bytesOf(GROUP, plainFrame(PLACE, "noop"));
    const decoded = decodeFrame(GROUP, bytes, 0);
    if (!decoded.ok) throw new Error(decoded.reason);
    expect(encodeFrame(GROUP, decoded.frame)[0].buffer).toBe(bytes.buffer);
  });

  test("is truncated when any of its end is missing", () => {
    const bytes = bytesOf(GROUP, plainFrame(PLACE, "config", Uint8Array.of(1, 2, 3)));
    for (let length = 0; length < bytes.length; length++) {
      const decoded = decodeFrame(GROUP, bytes.subarray(0, length), 0);
      expect(decoded).toEqual({ ok: false, reason: "truncated" });
    }
  });

  test("cannot be created from a batch with different fields", () => {
    const { payload } = dataFrame(PLACE, new Uint8Array(4), [1, 2]);
    const fields = { kind: "data", ...PLACE, span: 2, payload } as const;
    expect(() => createFrame(fields)).not.toThrow();
    expect(() => createFrame({ ...fields, term: 4 })).toThrow(/differs/);
    expect(() => createFrame({ ...fields, baseOffset: 41 })).toThrow(/differs/);
    expect(() => createFrame({ ...fields, span: 3 })).toThrow(/differs/);
    expect(() => createFrame({ ...fields, kind: "command" })).toThrow(/no offsets/);
  });

  test("whose span is not that of its kind, or whose numbers are not exact, is none", () => {
    const [data, noop] = [dataFrame(PLACE, new Uint8Array(4), [1]), plainFrame(PLACE, "noop")];
    const read = (frame: Frame, changes: Partial<Frame>) => {
      // Every byte of a header is written, whatever the buffer contained.
      const bytes = new Uint8Array(FRAME_HEADER_BYTES).fill(0xff);
      writeFrameHeader(GROUP, { ...plain(frame), ...changes }, bytes, 0);
      expect([bytes[2], bytes[3]]).toEqual([0, 0]);
      return decodeFrameHeader(GROUP, bytes, 0);
    };
    expect(read(data, {}).ok).toBe(true);
    expect(read(noop, {}).ok).toBe(true);
    const refused = { ok: false, reason: "bad-length" };
    expect(read(data, { span: 0 })).toEqual(refused);
    expect(read(noop, { span: 1 })).toEqual(refused);
    expect(read(noop, { index: 2 ** 53 })).toEqual(refused);
    expect(read(noop, { baseOffset: 2 ** 53 })).toEqual(refused);
    expect(read(noop, { index: 2 ** 53 - 1, baseOffset: 2 ** 53 - 1 }).ok).toBe(true);
    // For data frames only the checksum in the payload is read, so this uses no memory.
    const largest = new Uint8Array(FRAME_PAYLOAD_BYTES_MAX + 1);
    expect(read(data, { payload: largest })).toEqual(refused);
    expect(read(data, { payload: largest.subarray(1) }).ok).toBe(true);
  });

  test("is compared with its batch's header, which has 61 bytes", () => {
    const payload = new Uint8Array(61);
    const view = new DataView(payload.buffer);
    view.setBigInt64(0, 40n);
    view.setInt32(8, 49);
    view.setInt32(12, 3);
    view.setInt8(16, 2);
    const fields = { ...PLACE, span: 1, payload };
    expect(batchMatchesFrame(fields, payload)).toBe(true);
    expect(batchMatchesFrame(fields, payload, 0, 60)).toBe(false);
    for (const other of [{ term: 4 }, { baseOffset: 39 }, { span: 2 }]) {
      expect(batchMatchesFrame({ ...fields, ...other }, payload)).toBe(false);
    }
    for (const position of [11, 16]) {
      const changed = payload.slice();
      changed[position] = 1;
      expect(batchMatchesFrame(fields, changed)).toBe(false);
    }
  });

  test("reading arbitrary bytes never throws and never reads past the end", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(220), (bytes, position) => {
        const decoded = decodeFrame(1, bytes, position);
        return !decoded.ok || decoded.endPosition <= bytes.length;
      }),
    );
  });
});
