import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { packageFolders } from "../../../scripts/packages.mjs";
import { LAYERS, npmNameOf } from "./layers.ts";
import { checkComments } from "./rules/comments-rule.ts";
import { checkCores } from "./rules/core-rule.ts";
import { checkDocuments } from "./rules/documents-rule.ts";
import { checkEffects } from "./rules/effects-rule.ts";
import { checkIndex } from "./rules/index-rule.ts";
import { checkFolderLayers } from "./rules/folder-layers-rule.ts";
import { checkKit } from "./rules/kit-rule.ts";
import { checkLayers } from "./rules/layers-rule.ts";
import { checkLinks } from "../../kit/repository/check-links.ts";
import { checkNames, SHARED_NAMES } from "./rules/names-rule.ts";
import { checkPaths } from "./rules/paths-rule.ts";
import { checkPortability } from "./rules/portability-rule.ts";
import { checkReach } from "./rules/reach-rule.ts";
import { checkRelease } from "./rules/release-rule.ts";
import { checkSeeds } from "./rules/seeds-rule.ts";
import { checkShape } from "./rules/shape-rule.ts";
import { checkWords } from "./rules/words-rule.ts";
import {
  listFiles,
  packageOf,
  productionFiles,
  readSourceTree,
  type Violation,
} from "../../kit/repository/source-tree.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const tree = readSourceTree(root);
const packages = Object.keys(LAYERS);

function report(violations: readonly Violation[]): string {
  return violations
    .map(({ path, line, problem }) => `${path}${line === undefined ? "" : `:${line}`} ${problem}`)
    .join("\n");
}

describe("the repository", () => {
  it("shows the rules the source of every package that ships", () => {
    const seen = new Set(productionFiles(tree).map(({ path }) => packageOf(path)));
    const unseen = packageFolders().filter((folder) => !seen.has(folder));
    expect(unseen.toSorted()).toEqual(["packages/tools/simulator", "packages/testing"].toSorted());
  });

  it("names no path that matches nothing", () => {
    expect(report(checkPaths(tree, listFiles(root)))).toBe("");
  });

  it("keeps its arrows: manifests, references and imports equal the layer table", () => {
    expect(report(checkLayers(tree, LAYERS))).toBe("");
  });

  it("keeps the layers of the SDK and of the command line", () => {
    expect(report(checkFolderLayers(tree))).toBe("");
  });

  it("shares code between tests, lab and benchmarks only through the kit", () => {
    expect(report(checkKit(tree))).toBe("");
  });

  it("assumes neither one realm nor paths that look like URLs", () => {
    expect(report(checkPortability(tree))).toBe("");
  });

  it("keeps its cores pure", () => {
    expect(report(checkCores(tree, new Set(packages.map(npmNameOf))))).toBe("");
  });

  it("causes effects only in the places that are allowed to", () => {
    expect(report(checkEffects(tree))).toBe("");
  });

  it("has no test whose random choices escape TEST_SEED", () => {
    expect(report(checkSeeds(tree))).toBe("");
  });

  it("keeps files short, narrow and well named", () => {
    expect(report(checkShape(tree))).toBe("");
  });

  it("has comments that name who does what", () => {
    expect(report(checkComments(tree))).toBe("");
  });

  it("has one meaning for each exported name", () => {
    expect(report(checkNames(tree, SHARED_NAMES))).toBe("");
  });

  it("has no unfinished words, lonely tests or paths of one machine", () => {
    expect(report(checkWords(tree))).toBe("");
  });

  it("has no dead files, and test support stays with the tests", () => {
    expect(report(checkReach(tree))).toBe("");
  });

  it("has manifests that npm can install, at the catalog's versions", () => {
    expect(report(checkRelease(tree))).toBe("");
  });

  it("has no link to a missing file or heading", () => {
    expect(report(checkLinks(tree, (path) => existsSync(join(root, path))))).toBe("");
  });

  it("lists every page of the manual in its index", () => {
    expect(report(checkIndex(tree))).toBe("");
  });

  it("documents its packages and its dependencies", () => {
    expect(report(checkDocuments(tree, packages))).toBe("");
  });
});
