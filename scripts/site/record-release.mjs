// Adds today's pages to those whose addresses the site keeps. Run it for each release.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tools.mjs";
import { workingTree } from "./generator-input.mjs";
import { collectPages, HOME, RELEASED_PAGES, releasedMoves, releasedPaths } from "./pages.mjs";

const current = [...collectPages(workingTree).pages.keys()]
  .filter((path) => path !== HOME)
  .map((path) => (workingTree.kindOf(path) === "folder" ? `${path}/` : path));
const paths = new Set([...releasedPaths(workingTree), ...current]);
const moves = releasedMoves(workingTree);
const lines = [...paths]
  .toSorted()
  .map((path) => (moves.has(path) ? `${path} -> ${moves.get(path)}` : path));
writeFileSync(join(root, RELEASED_PAGES), `${lines.join("\n")}\n`);
