import { expect, it } from "vitest";
import { TextScratch } from "./text-scratch.ts";

const TEXTS = [
  "",
  "a",
  "customer-17",
  "größe",
  "Ā",
  "x".repeat(47),
  "y".repeat(48),
  "€".repeat(200),
];

it("encodes a key and a value as UTF-8, and neither overwrites the other", () => {
  const scratch = new TextScratch();
  for (const pair of TEXTS.flatMap((key) => TEXTS.map((value) => [key, value]))) {
    scratch.reset();
    const encoded = pair.map((text) => scratch.encode(text));
    expect(encoded.map((bytes) => Buffer.from(bytes).toString())).toEqual(pair);
  }
});
