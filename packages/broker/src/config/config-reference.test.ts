import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { configurationPage } from "./config-reference.ts";
import { SETTING_NAMES } from "./settings.ts";

describe("docs/reference/settings.md", () => {
  it("matches the schema; run `npm run docs` to update it", () => {
    const path = join(import.meta.dirname, "../../../../docs/reference/settings.md");
    expect(readFileSync(path, "utf8")).toBe(configurationPage());
  });

  it("lists every setting under a subject", () => {
    const page = configurationPage();
    expect(SETTING_NAMES.filter((name) => !page.includes(`\n| \`${name}\` |`))).toEqual([]);
  });
});
