import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { packArchives } from "../../../scripts/packaging/pack-archives.mjs";
import { publishedPage } from "../../../scripts/packaging/published-form.mjs";
import { withVersion } from "../../../scripts/packaging/version-places.mjs";
import { readSourceTree } from "../../kit/repository/source-tree.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const scratch = mkdtempSync(join(tmpdir(), "stratalog-release-"));
afterAll(() => rmSync(scratch, { recursive: true }));

const node = (...args: string[]) =>
  spawnSync(process.execPath, args, { cwd: repositoryRoot, encoding: "utf8" });
const check = (archives: string[]) => node("scripts/packaging/check-archives.ts", ...archives);

describe("the version", () => {
  const { version } = JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8"));
  const { files } = readSourceTree(repositoryRoot);
  const raised = files.map((file) => ({ ...file, text: withVersion(file, "99.0.0-rc.1") }));
  const textOf = (path: string) => raised.find((file) => file.path === path)?.text;

  it("is the same in every place, and comes back from a prerelease", () => {
    const differing = raised.filter((file, at) => withVersion(file, version) !== files[at].text);
    expect(differing.map(({ path }) => path)).toEqual([]);
  });

  it.each([
    "packages/client/package.json",
    "packages/client/README.md",
    "packages/cli/src/program.ts",
    "cluster/chart/Chart.yaml",
    "docs/operations/kubernetes.md",
    "docs/reference/commands.md",
  ])("is set in %s", (path) => {
    expect(textOf(path)).toContain("99.0.0-rc.1");
    expect(textOf(path)?.match(/\d+\.\d+\.\d+/g)).not.toContain(version);
  });

  it("stays in what describes a particular release", () => {
    for (const path of [
      "CHANGELOG.md",
      "scripts/releases.json",
      "docs/operations/upgrading.md",
      "docs/reference/earlier-releases.md",
    ]) {
      expect(textOf(path)).not.toContain("99.0.0");
    }
  });
});

describe("npm run release", () => {
  it.each([
    [[], "exactly one version"],
    [["v1.2"], "is not a version"],
    [["0.10.0"], "already released"],
    [["0.2.0", "--publish"], 'no option "--publish"'],
  ])("refuses %j", (args, message) => {
    expect(node("scripts/prepare-release.mjs", ...args)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining(message),
    });
  });
});

const runsCheckers = runsLong(
  "publint and attw on the archives",
  "`npm run release` runs them too",
);

describe("the archives", () => {
  it("keep their own links, and name the repository's path for the others", () => {
    const kept = "[a](ERRORS.md#top) [b](proto) [c](#d) [e](https://example.com) `f[0](g)`";
    const page = publishedPage(`${kept} [the\n\`guide\`](../../docs/guide.md#top)\n`, {
      folder: "packages/client",
      path: "README.md",
      files: ["ERRORS.md", "proto/admin.proto"],
    });
    expect(page).toContain(`${kept} the\n\`guide\` (\`docs/guide.md\`)\n`);
  });

  it.runIf(runsCheckers)("pass every check", () => {
    const { status, stdout, stderr } = check(packArchives(scratch));
    expect(status, stdout + stderr).toBe(0);
    expect(stdout.match(/^ok /gm)).toHaveLength(9);
  });

  it.runIf(runsCheckers)(
    "fail the checks with a missing file, wrong types and a broken link",
    () => {
      const exports = { types: "./index.d.mts", default: "./index.cjs" };
      const files = {
        "package.json": JSON.stringify({ name: "bad", version: "1.0.0", bin: "gone.js", exports }),
        "index.d.mts": "export const a: number;",
        "index.cjs": "exports.a = 1;",
        "README.md": "[the guide](../guide.md)",
      };
      mkdirSync(join(scratch, "package"));
      for (const [name, text] of Object.entries(files)) {
        writeFileSync(join(scratch, "package", name), text);
      }
      execFileSync(
        "tar",
        ["-czf", "bad.tgz", ...Object.keys(files).map((name) => `package/${name}`)],
        {
          cwd: scratch,
        },
      );
      const { status, stdout } = check([join(scratch, "bad.tgz")]);
      expect(status).toBe(1);
      for (const problem of ["gone.js", "FalseESM", "../guide.md: no such file"]) {
        expect(stdout).toContain(problem);
      }
    },
  );
});
