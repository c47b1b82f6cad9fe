import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../skips.ts";
import { readSourceTree } from "../tidy/source-tree.ts";

function withoutBlocks(text: string): string {
  return text.replaceAll(/^```[^]*?^```$/gm, "");
}

/** The anchors that GitHub makes of a page's headings. */
function anchorsOf(file: string): readonly string[] {
  const headings = withoutBlocks(readFileSync(file, "utf8")).matchAll(/^#+ (.*)$/gm);
  return [...headings].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

function isReachable(page: string, link: string): boolean {
  const [path = "", anchor] = link.split("#");
  const file = join(repositoryRoot, path === "" ? page : join(dirname(page), path));
  return existsSync(file) && (anchor === undefined || anchorsOf(file).includes(anchor));
}

it("every link within the repository leads to a file, and to a heading of it", () => {
  const links = readSourceTree(repositoryRoot)
    .files.filter(({ path }) => path.endsWith(".md"))
    .flatMap(({ path: page, text }) => {
      const found = withoutBlocks(text).matchAll(/\]\((?!https?:)([^)\s]+)\)/g);
      return [...found].map(([, link = ""]) => ({ page, link }));
    });
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ page, link }) => !isReachable(page, link))).toEqual([]);
});
