import { execFileSync, spawnSync } from "node:child_process";
import { blocksOf } from "../kit/repository/told-commands.ts";
import { canRun, repositoryRoot } from "../kit/skips.ts";
import type { Release } from "../kit/repository/releases.ts";

/** A program on a page of a release. */
export interface GuideProgram {
  /** Such as `0.3.0/docs-queues-2.ts`, for the second program of that page. */
  readonly path: string;
  readonly code: string;
}

/** The pages for users. The other packages' pages show internal interfaces. */
const GUIDE = /^(?:README|docs\/[^/]+|packages\/(?:client|testing)\/README)\.md$/;
const ENDINGS: Readonly<Record<string, string>> = { ts: "ts", typescript: "ts", js: "js" };
/** Pages whose later programs continue the first one, before its last line. */
const CONTINUED = new Set(["docs/event-sourcing.md"]);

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
  return new Map(matching.map((path) => [path, git("show", `${commit}:${path}`)]));
}

/** The programs in the README and the guides of a release. */
export function guideProgramsOf(release: Release): readonly GuideProgram[] {
  return [...filesOf(release, GUIDE)].flatMap(([page, text]) => {
    const name = `${release.version}/${page.replace(".md", "").replaceAll("/", "-")}`;
    const programs = blocksOf(text)
      .filter(({ language }) => language in ENDINGS)
      .map(({ language, code }, index) => ({
        path: `${name}-${index + 1}.${ENDINGS[language]}`,
        code,
      }));
    const [first, ...others] = programs;
    if (first === undefined || !CONTINUED.has(page)) return programs;
    const rest = others.map(({ code }) => code).join("");
    return [{ ...first, code: first.code.replace("await log.close();", (end) => rest + end) }];
  });
}

/** Declarations of the names that the guides take as given, from the release's own test. */
export function givenDeclarationsOf(release: Release): string {
  const [test = ""] = filesOf(release, /^test\/docs\/examples\.test\.ts$/).values();
  return /const GIVEN = `([^`]*)`/.exec(test)?.[1] ?? "";
}
