import { expect, it } from "vitest";
import { bearerTokenOf, messageIdOf, recordHeadersOf } from "./request-headers.ts";

it("takes each prefixed header in its order, with any bytes", () => {
  const raw = ["Host", "a", "Stratalog-Header-Trace-%49d", "a%0A%ff", "stratalog-header-x", "Ã©"];
  expect(recordHeadersOf(raw)).toEqual([
    { key: "trace-Id", value: Uint8Array.of(97, 10, 255) },
    { key: "x", value: Uint8Array.of(0xc3, 0xa9) },
  ]);
  expect(() => recordHeadersOf(["stratalog-header-x", "100%"])).toThrow("%25");
});

it.each(["", "Bearer", "Bearer ", "Basic YTpi"])("does not take %j for no token", (header) => {
  expect(() => bearerTokenOf(header)).toThrow("Bearer");
});

it("does not take an empty id for none", () => {
  expect(() => messageIdOf("")).toThrow("Idempotency-Key");
});
