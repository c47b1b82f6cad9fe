import { posix } from "node:path";
import type { SourceTree, Violation } from "../../../kit/repository/source-tree.ts";

/** A path from the root into `packages` or `test`. It may be a glob, or the beginning of a name. */
const PATH = /(?<![\w/.\\@-])(?:packages|test)\/(?:[\w./*-]|\{[\w,-]+\})+/g;

/** These files name the paths of invented repositories. */
const EXEMPT = [
  "lab/explore/exploration.test.ts",
  "test/repository/scripts/setup.test.ts",
  "test/repository/scripts/test-commands.test.ts",
  "test/repository/tidy/selection.test.ts",
  "test/repository/tidy/rules.test.ts",
];
const RULE_TEST = /-rule\.test\.ts$/;

/**
 * Every path that a file names matches a file. Many tools take lists of paths, and would silently
 * do less if an entry matched nothing after a move.
 */
export function checkPaths(tree: SourceTree, paths: readonly string[]): readonly Violation[] {
  const all = paths.join("\n");
  return tree.files
    .filter(({ path }) => !EXEMPT.includes(path) && !RULE_TEST.test(path))
    .flatMap(({ path, text }) =>
      text.split("\n").flatMap((line, index) =>
        [...line.matchAll(PATH)]
          .flatMap(([named]) => expandBraces(named.replace(/\.+$/, "")))
          .filter((named) => !isBuilt(named) && !isRelativeTo(path, named, all))
          .filter((named) => !patternOf(named).test(all))
          .map((named) => ({ path, line: index + 1, problem: `${named} matches no file` })),
      ),
    );
}

function expandBraces(glob: string): string[] {
  const [braces, choices = ""] = /\{([^}]+)\}/.exec(glob) ?? [];
  if (braces === undefined) return [glob];
  return choices.split(",").flatMap((choice) => expandBraces(glob.replace(braces, choice)));
}

/** What the build or the site's generator writes. */
function isBuilt(named: string): boolean {
  return /\/(?:dist|lib|node_modules)\b|^packages\/client\/proto\b|\.html$/.test(named);
}

/** An example has a folder `test` of its own. */
function isRelativeTo(path: string, named: string, all: string): boolean {
  return patternOf(posix.join(posix.dirname(path), named)).test(all);
}

function patternOf(glob: string): RegExp {
  const wildcards: Record<string, string> = { "**/": "(?:.*/)?", "**": ".*", "*": "[^/\\n]*" };
  const source = glob.replace(/\*\*\/|\*\*|\*|\./g, (part) => wildcards[part] ?? "\\.");
  return new RegExp(`^${source}`, "m");
}
