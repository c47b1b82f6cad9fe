import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { configurationPage } from "./config-reference.ts";

describe("docs/reference/settings.md", () => {
  it("matches the schema; `npm run docs:configuration` writes it", () => {
    const path = join(import.meta.dirname, "../../../../docs/reference/settings.md");
    expect(readFileSync(path, "utf8")).toBe(configurationPage());
  });
});
