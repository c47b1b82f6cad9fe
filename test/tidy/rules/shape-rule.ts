import {
  packageOf,
  type SourceTree,
  typescriptFiles,
  type Violation,
} from "../../kit/repository/source-tree.ts";

const LINES_MAX = 400;
const TEST_LINES_MAX = 600;
/** Longer files whose one job needs the length, and why it does. */
export const LONG_FILES: Readonly<Record<string, string>> = {
  "packages/broker/src/broker.ts": "the order in which a broker starts reads best in one place",
  "packages/client/src/api/admin.ts":
    "the documented methods of one public class; the work is in the files that it calls",
  "packages/client/src/api/consumer.ts":
    "the documented methods of one public class; the work is in the parts that it delegates to",
  "packages/partition/src/io/partition-replica.ts":
    "one replica's face to Raft and to the services; the work is in the parts that it delegates to",
  "packages/protocol/src/gen/descriptor-set.ts": "generated: all .proto files as one text",
  "packages/raft-host/src/io/hosted-group.ts":
    "one replica's face to its host and to its user; the work is in the parts that it delegates to",
  "test/console/pages.test.ts":
    "all pages share one browser and one cluster, which are slow to start",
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
    const limit = isTestCode(path) ? TEST_LINES_MAX : LINES_MAX;
    const name = path.slice(path.lastIndexOf("/") + 1);
    const violations: Violation[] = [];
    if (lines.length > limit && !Object.hasOwn(reasons, path)) {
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

function isTestCode(path: string): boolean {
  return path.endsWith(".test.ts") || path.includes("/testing/") || packageOf(path) === undefined;
}
