// Stubs that were generated from a release's .proto files keep working, and so does the code that
// uses them when they are generated again.
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { bufErrors } from "../kit/repository/buf.ts";
import {
  isReleaseTested,
  LAST_RELEASE,
  type Release,
  RELEASES,
} from "../kit/repository/releases.ts";
import { canRun, repositoryRoot } from "../kit/skips.ts";

const PROTO = join(repositoryRoot, "proto");
/** FILE is buf's strictest set of rules. */
const CONFIG = { version: "v2", breaking: { use: ["FILE"] } };
const GIT = { cwd: repositoryRoot, encoding: "utf8" } as const;

const hasHistory = canRun({
  need: "release",
  isMet: RELEASES.every(
    ({ commit }) => spawnSync("git", ["cat-file", "-e", commit], GIT).status === 0,
  ),
  name: "the gRPC contracts of the releases",
  reason: "the git history lacks a release",
});

const home = mkdtempSync(join(tmpdir(), "stratalog-contract-"));
afterAll(() => rmSync(home, { recursive: true }));

function breakingChanges(folder: string, { version, commit }: Release): string {
  const released = join(home, version);
  const paths = execFileSync("git", ["ls-tree", "-r", "--name-only", `${commit}:proto`], GIT);
  for (const path of paths.trim().split("\n")) {
    const text = execFileSync("git", ["show", `${commit}:proto/${path}`], GIT);
    mkdirSync(dirname(join(released, path)), { recursive: true });
    writeFileSync(join(released, path), text);
  }
  return bufErrors(folder, ["breaking", "--config", JSON.stringify(CONFIG), "--against", released]);
}

describe.skipIf(!hasHistory)("the gRPC contract", () => {
  it.for(RELEASES)("has no breaking change since $version", (release, { skip }) => {
    skip(!isReleaseTested(release.version));
    expect(breakingChanges(PROTO, release)).toBe("");
  });

  it("counts a renamed field as a breaking change", () => {
    const changed = join(home, "changed");
    cpSync(PROTO, changed, { recursive: true });
    const file = join(changed, "stratalog/v1/record.proto");
    writeFileSync(file, readFileSync(file, "utf8").replace("timestamp_ms =", "time_ms ="));
    expect(breakingChanges(changed, LAST_RELEASE)).toContain('from "timestamp_ms" to "time_ms"');
  });
});
