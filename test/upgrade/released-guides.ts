import { execFileSync, spawnSync } from "node:child_process";
import { examplesOf, fileNameOf, MANUAL, moduleOf } from "../kit/repository/manual-examples.ts";
import { blocksOf } from "../kit/repository/told-commands.ts";
import { canRun, repositoryRoot } from "../kit/skips.ts";
import { type Release, RELEASES } from "../kit/repository/releases.ts";

/** A program on a page of a release. */
export interface GuideProgram {
  /** Such as `0.3.0/docs-queues-2.ts`, for the second program of that page. */
  readonly path: string;
  readonly code: string;
}

/** The pages for users. The other packages' pages show internal interfaces. */
const GUIDE = /^(?:README|docs\/[^/]+|packages\/(?:client|testing)\/README)\.md$/;
const ENDINGS: Readonly<Record<string, string>> = { ts: "ts", typescript: "ts", js: "js" };
/** Since the release after this one, only `js` blocks are whole programs, and pages lie in folders. */
const LAST_FLAT_MANUAL = RELEASES.find(({ version }) => version === "0.3.0")!;
const GUIDE_IN_FOLDER = /^(?:README|docs\/guides\/.*)\.md$/;
/** Pages whose later programs continue the first one, before its last line. */
const CONTINUED = new Set([
  "docs/event-sourcing.md",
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
  return new Map(matching.map((path) => [path, git("show", `${commit}:${path}`)]));
}

/** The programs in the README and the guides of a release. */
export function guideProgramsOf(release: Release): readonly GuideProgram[] {
  const isFlat = release.level <= LAST_FLAT_MANUAL.level;
  return [...filesOf(release, isFlat ? GUIDE : GUIDE_IN_FOLDER)].flatMap(([page, text]) => {
    const name = `${release.version}/${page.replace(".md", "").replaceAll("/", "-")}`;
    const programs = blocksOf(text)
      .filter(({ language }) => (isFlat ? language in ENDINGS : language === "js"))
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

/** The `ts` blocks of a release's manual as modules to compile, with the names that they take as given. */
export function fragmentsOf(release: Release): readonly GuideProgram[] {
  if (release.level <= LAST_FLAT_MANUAL.level) return [];
  // The given names import from `examples` by relative paths, so they stay in their folder.
  const folder = `test/${release.level < 9 ? "" : "repository/"}docs/given/`;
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

/** Declarations of the names that the flat manuals take as given, from that release's own test. */
export function givenDeclarations(): string {
  const [test = ""] = filesOf(LAST_FLAT_MANUAL, /^test\/docs\/examples\.test\.ts$/).values();
  return /const GIVEN = `([^`]*)`/.exec(test)?.[1] ?? "";
}
