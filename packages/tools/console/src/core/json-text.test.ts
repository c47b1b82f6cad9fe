import * as fc from "fast-check";
import { describe, it } from "vitest";
import { indentJson, jsonTokens } from "./json-text.ts";

describe("JSON as text", () => {
  it("splits any text into tokens that join to it", async () => {
    await fc.assert(
      fc.property(
        fc.oneof(fc.string(), fc.json()),
        (text) => Array.from(jsonTokens(text), (token) => token.text).join("") === text,
      ),
    );
  });

  it("indents as JSON.stringify does", async () => {
    await fc.assert(
      fc.property(
        fc.jsonValue({ maxDepth: 5 }),
        (value) => indentJson(JSON.stringify(value, null, 1)) === JSON.stringify(value, null, 2),
      ),
    );
  });
});
