import * as fc from "fast-check";
import { expect, it } from "vitest";
import { decodeBase64, encodeBase64 } from "./text.ts";

it("encodes and decodes base64 as Node does", async () => {
  const agrees = fc.property(fc.uint8Array(), (bytes) => {
    const text = Buffer.from(bytes).toString("base64");
    expect(encodeBase64(bytes)).toBe(text);
    expect(decodeBase64(text)).toEqual(bytes);
  });
  await fc.assert(agrees, { examples: [[Uint8Array.from({ length: 10_000 }, (_, n) => n % 251)]] });
});

it("does not decode malformed base64", () => {
  expect(decodeBase64("a?==")).toBeUndefined();
});
