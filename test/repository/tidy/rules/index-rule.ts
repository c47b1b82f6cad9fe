import { posix } from "node:path";
import type { SourceTree, Violation } from "../../../kit/repository/source-tree.ts";

const INDEX = "docs/README.md";
/** The generated pages of the API have an index of their own. */
const GENERATED = "docs/reference/api/";

/** The manual's index links to each of its pages. */
export function checkIndex(tree: SourceTree): readonly Violation[] {
  const index = tree.files.find(({ path }) => path === INDEX)?.text ?? "";
  const listed = new Set(
    [...index.matchAll(/\]\(([^)#\s]+)/g)].map(([, link = ""]) => posix.join("docs", link)),
  );
  return tree.files
    .map(({ path }) => path)
    .filter((path) => path.startsWith("docs/") && path.endsWith(".md") && path !== INDEX)
    .filter((path) => !path.startsWith(GENERATED) && !listed.has(path))
    .map((path) => ({ path, problem: `add a line for this page to ${INDEX}` }));
}
