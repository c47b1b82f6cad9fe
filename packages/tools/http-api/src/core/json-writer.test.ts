import { decodeUtf8Strict } from "@stratalog/base";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { JsonWriter } from "./json-writer.ts";

/** The bytes at which a rule of UTF-8 or of JSON begins or ends. */
const EDGES = [
  0x00, 0x0a, 0x1f, 0x20, 0x22, 0x5c, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xdf,
  0xe0, 0xe1, 0xed, 0xee, 0xef, 0xf0, 0xf1, 0xf4, 0xf5,
];

function quoted(bytes: Uint8Array): string | undefined {
  const writer = new JsonWriter();
  return writer.quoted(bytes) ? writer.toString() : undefined;
}

it("takes the same bytes for text as a strict decoder does", () => {
  const pairs = EDGES.flatMap((first) => EDGES.map((second) => [first, second]));
  const endings = [[], [0x7f], [0x80], [0xc0], [0xbf, 0xbf], [0x80, 0x7f], [0x80, 0xc0]];
  const inputs = pairs.flatMap((pair) => endings.map((rest) => Uint8Array.of(...pair, ...rest)));
  expect(inputs.map(quoted)).toEqual(inputs.map((each) => JSON.stringify(decodeUtf8Strict(each))));
});

it("writes what JSON.stringify writes, also while its buffer grows", async () => {
  const piece = fc.oneof(fc.string({ unit: "binary" }), fc.constantFrom("\0", '"', "\n\\", "é"));
  const text = fc.tuple(piece, fc.nat(400), piece).map(([a, count, b]) => a.repeat(count) + b);
  await fc.assert(
    fc.property(fc.array(text), (texts) => {
      const writer = new JsonWriter();
      for (const each of texts) {
        writer.quoted(Buffer.from(each));
        writer.text(each);
      }
      expect(writer.toString()).toBe(texts.map((each) => JSON.stringify(each) + each).join(""));
    }),
  );
});
