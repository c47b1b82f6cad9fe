import { describe, expect, it } from "vitest";
import { schemaFrameOf } from "./schema-frame.ts";

describe("a schema registry's frame", () => {
  it("has an id and a payload", () => {
    expect(schemaFrameOf(Uint8Array.of(0, 0, 1, 0, 2, 0x7b, 0x7d))).toEqual({
      schemaId: 65_538,
      payload: Uint8Array.of(0x7b, 0x7d),
    });
  });

  it.each([
    ["text", [0x7b, 0, 0, 0, 1, 0x7d]],
    ["a number of four bytes", [0, 0, 0, 7]],
    ["a small number of eight bytes", [0, 0, 0, 0, 0, 0, 0, 7]],
    ["a negative id", [0, 0xff, 0, 0, 1, 0x7d]],
  ])("is not seen in %s", (_name, bytes) => {
    expect(schemaFrameOf(Uint8Array.from(bytes))).toBeUndefined();
  });
});
