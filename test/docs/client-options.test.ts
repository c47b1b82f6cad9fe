import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { optionsPage } from "../../packages/client/scripts/options-reference.ts";
import { repositoryRoot } from "../kit/skips.ts";

it("docs/reference/client-options.md is what `npm run docs:options` writes", () => {
  const page = readFileSync(join(repositoryRoot, "docs/reference/client-options.md"), "utf8");
  expect(page).toBe(optionsPage());
  expect(page.match(/^\| `/gm)?.length).toBeGreaterThan(60);
});
