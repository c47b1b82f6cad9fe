import { expect, it } from "vitest";
import { checkIndex } from "./index-rule.ts";

function unlisted(index: string, paths: readonly string[]): readonly string[] {
  const pages = paths.map((path) => ({ path, text: "# A\n" }));
  const files = [{ path: "docs/README.md", text: index }, ...pages];
  return checkIndex({ files }).map(({ path }) => path);
}

it("the index rule finds a page without a link", () => {
  const pages = ["docs/guides/a.md", "docs/guides/b.md", "docs/recipes/a.md"];
  expect(unlisted("[A](guides/a.md) [B](guides/b.md#c)", pages)).toEqual(["docs/recipes/a.md"]);
});

it("the index rule leaves out generated pages and pages outside the manual", () => {
  expect(unlisted("", ["docs/reference/api/a.md", "SECURITY.md"])).toEqual([]);
});
