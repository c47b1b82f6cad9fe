// Checks the archives that its arguments name, prints a line for each check, and exits with 1 if
// one fails.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import process from "node:process";
import { readSourceTree } from "../../test/kit/repository/source-tree.ts";
import { checkLinks } from "../../test/kit/repository/check-links.ts";
import { toolPath } from "../tools.mjs";

const TOOL_MS_MAX = 5 * 60_000;

function problemsByTool(tool: string, args: readonly string[]): readonly string[] {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [toolPath(tool), ...args], {
    encoding: "utf8",
    timeout: TOOL_MS_MAX,
  });
  return status === 0 ? [] : [error?.message ?? stdout + stderr];
}

function manifestProblems(archive: string): readonly string[] {
  return problemsByTool("publint/src/cli.js", ["run", archive, "--strict"]);
}

function typeProblems(archive: string): readonly string[] {
  // The command line is an ES module on purpose. The libraries must work with every resolution.
  const profile = basename(archive).startsWith("stratalog-cli-") ? "esm-only" : "strict";
  const flags = ["--profile", profile, "--no-definitely-typed", "--format", "ascii"];
  return problemsByTool("@arethetypeswrong/cli/dist/index.js", [archive, ...flags]);
}

function linkProblems(archive: string): readonly string[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), "stratalog-archive-"));
  execFileSync("tar", ["-xzf", "-"], { cwd: folder.path, input: readFileSync(archive) });
  const isPacked = (path: string): boolean =>
    path.startsWith("package/") && existsSync(join(folder.path, path));
  return checkLinks(readSourceTree(folder.path), isPacked).map(
    ({ path, problem }) => `${path}: ${problem}`,
  );
}

const CHECKS = { publint: manifestProblems, types: typeProblems, links: linkProblems };

for (const archive of process.argv.slice(2)) {
  for (const [name, problemsOf] of Object.entries(CHECKS)) {
    const problems = problemsOf(archive);
    const verdict = problems.length === 0 ? "ok    " : "FAILED";
    const lines = [`${verdict} ${basename(archive)}: ${name}`, ...problems];
    process.stdout.write(`${lines.join("\n")}\n`);
    if (problems.length > 0) process.exitCode = 1;
  }
}
