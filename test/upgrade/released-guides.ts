import { execFileSync, spawnSync } from "node:child_process";
import { examplesOf, fileNameOf, MANUAL, moduleOf } from "../kit/repository/manual-examples.ts";
import { blocksOf } from "../kit/repository/told-commands.ts";
import { canRun, repositoryRoot } from "../kit/skips.ts";
import type { Release } from "../kit/repository/releases.ts";

/** A program on a page of a release. */
export interface GuideProgram {
  /** Such as `0.11.0/docs-guides-queues-2.js`, for the second program of that page. */
  readonly path: string;
  readonly code: string;
}

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const GUIDE = /^(?:README|docs\/guides\/.*)\.md$/;
/** Pages whose later programs continue the first one, before its last line. */
const CONTINUED = new Set([
  "docs/guides/compaction.md",
  "docs/guides/event-sourcing.md",
  "docs/guides/event-sourcing/projections.md",
]);

function git(...args: readonly string[]): string {
  return execFileSync("git", ["-C", repositoryRoot, ...args], { encoding: "utf8" });
}

/** Whether the history has a release. If not, the tests called `name` are noted as skipped. */
export function isInHistory({ commit }: Release, name: string): boolean {
  const args = ["-C", repositoryRoot, "cat-file", "-e", `${commit}^{commit}`];
  const reason = `the history lacks commit ${commit.slice(0, 12)}; fetch all of it`;
  return canRun({ need: "release", isMet: spawnSync("git", args).status === 0, name, reason });
}

/** The text of each file of a release whose path matches. */
export function filesOf({ commit }: Release, pattern: RegExp): ReadonlyMap<string, string> {
  const paths = git("ls-tree", "-r", "--name-only", commit).split("\n");
  const matching = paths.filter((path) => pattern.test(path));
  // One call for all files. It prints a line with the size before each, and a line feed after it.
  const input = matching.map((path) => `${commit}:${path}\n`).join("");
  const options = { cwd: repositoryRoot, input, maxBuffer: OUTPUT_BYTES_MAX };
  const output = execFileSync("git", ["cat-file", "--batch=%(objectsize)"], options);
  const files = new Map<string, string>();
  let position = 0;
  for (const path of matching) {
    const start = output.indexOf("\n", position) + 1;
    const end = start + Number(output.toString("utf8", position, start));
    files.set(path, output.toString("utf8", start, end));
    position = end + 1;
  }
  return files;
}

/** The programs in the README and the guides of a release. */
export function guideProgramsOf(release: Release): readonly GuideProgram[] {
  return [...filesOf(release, GUIDE)].flatMap(([page, text]) => {
    const name = `${release.version}/${page.replace(".md", "").replaceAll("/", "-")}`;
    const programs = blocksOf(text)
      .filter(({ language }) => language === "js")
      .map(({ code }, index) => ({ path: `${name}-${index + 1}.js`, code }));
    const [first, ...others] = programs;
    if (first === undefined || !CONTINUED.has(page)) return programs;
    const rest = others.map(({ code }) => code).join("");
    return [{ ...first, code: first.code.replace("await log.close();", (end) => rest + end) }];
  });
}

/** The `ts` blocks of a release's manual as modules to compile, with the names that they take as given. */
export function fragmentsOf(release: Release): readonly GuideProgram[] {
  // The given names import from `examples` by relative paths, so they stay in their folder.
  const folder = "test/repository/docs/given/";
  const files = new Map(
    [...filesOf(release, new RegExp(`^${folder}`))].map(([path, text]) => [
      path.slice(folder.length),
      text,
    ]),
  );
  const copies = new Set(filesOf(release, /^examples\//).values());
  const modules = [...filesOf(release, MANUAL)]
    .flatMap(([page, text]) => examplesOf(page, text))
    .filter(({ language, code }) => language === "ts" && !copies.has(code))
    .map((example) => [fileNameOf(example), moduleOf(example, { folder: ".", files })] as const);
  return [...files, ...modules].map(([name, code]) => ({
    path: `${release.version}/${folder}${name}`,
    code,
  }));
}
