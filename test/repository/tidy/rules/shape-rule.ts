import {
  type SourceTree,
  typescriptFiles,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

const LINES_MAX = 800;
/** Longer files whose one job needs the length, and why it does. */
export const LONG_FILES: Readonly<Record<string, string>> = {
  "packages/client/src/api/admin.ts": "one public class, whose methods only document and delegate",
};
const COLUMNS_MAX = 100;
const VAGUE_NAMES = /^(?:.*-)?(?:utils?|helpers?|manager|common|misc|stuff)\.tsx?$/;

/**
 * File length, line width and names. A file above the usual length needs a reason in `reasons`. The
 * linter checks the length of functions: `max-lines-per-function`.
 */
export function checkShape(
  tree: SourceTree,
  reasons: Readonly<Record<string, string>> = LONG_FILES,
): readonly Violation[] {
  return typescriptFiles(tree).flatMap(({ path, text }) => {
    const lines = text.endsWith("\n") ? text.slice(0, -1).split("\n") : text.split("\n");
    const name = path.slice(path.lastIndexOf("/") + 1);
    const violations: Violation[] = [];
    if (lines.length > LINES_MAX && !Object.hasOwn(reasons, path)) {
      violations.push({
        path,
        problem: `${lines.length} lines: split it where it has two jobs, or say in LONG_FILES why not`,
      });
    }
    if (
      !/^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.(?:(?:property\.)?(?:slow\.)?test|bench))?\.tsx?$/.test(
        name,
      ) &&
      !name.includes(".config.")
    ) {
      violations.push({ path, problem: "file names are kebab-case" });
    }
    if (VAGUE_NAMES.test(name)) {
      violations.push({ path, problem: "the name says nothing; name the noun that lives here" });
    }
    lines.forEach((line, index) => {
      if (line.length > COLUMNS_MAX && !/https?:\/\/|["'`/]/.test(line)) {
        violations.push({ path, line: index + 1, problem: `wider than ${COLUMNS_MAX} columns` });
      }
    });
    return violations;
  });
}
