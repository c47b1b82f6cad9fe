import {
  type SourceTree,
  typescriptFiles,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** The source that an application's tests may load. The command line and the console run alone. */
const EMBEDDED = /^packages\/.*(?<!\/cli|\/console)\/src\/(?!is-error\.ts|.*\.test\.ts$)/;

const PITFALLS = [
  {
    files: EMBEDDED,
    pattern: /\binstanceof Error\b/,
    problem:
      "instanceof misses Node's errors in Jest: use isError or messageOf from @stratalog/base",
  },
  {
    files: /^(?!test\/repository\/tidy\/rules\/)/,
    pattern: /import\.meta\.url\)\.pathname|file:\/\/\$\{/,
    problem: "a URL encodes its path: use fileURLToPath or pathToFileURL",
  },
];

/** Finds code that fails only in Jest, on Windows, or in a folder whose path has a space. */
export function checkPortability(tree: SourceTree): readonly Violation[] {
  return typescriptFiles(tree).flatMap(({ path, text }) =>
    PITFALLS.filter(({ files }) => files.test(path)).flatMap(({ pattern, problem }) =>
      text
        .split("\n")
        .flatMap((line, index) => (pattern.test(line) ? [{ path, line: index + 1, problem }] : [])),
    ),
  );
}
