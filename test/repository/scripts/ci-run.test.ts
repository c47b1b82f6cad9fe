// The branches of .ci/run. Stand-ins for npm, node, git and apt-get record how they were called.
import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { repositoryRoot } from "../../kit/skips.ts";

/** The only real programs on the PATH, so that the script can install nothing. */
const REAL = ["bash", "dirname", "env", "id", "mkdir", "mktemp", "rm"];
const SCRIPT = join(repositoryRoot, ".ci/run");
const SMOKE_TEST = "test/smoke/cluster.test.ts";
const IN_CLONE = `npm test -- ${SMOKE_TEST} in my projekté`;
const ALL_SUITES = ["npm test", IN_CLONE, "npm run test:system"];

interface Machine {
  /** It has a browser and micromamba. */
  readonly isEquipped: boolean;
  /** The one of `ALL_SUITES` that fails. */
  readonly failing?: string;
}

function standIns({ isEquipped, failing }: Machine): Record<string, string> {
  const npm = `call="npm $*"; [ "$PWD" -ef "$ROOT" ] || call+=" in \${PWD##*/}"
echo "$call" >>"$CALLS"; [ "$call" != "${failing}" ]`;
  return {
    "bin/npm": npm,
    "bin/node": isEquipped ? "" : "exit 1",
    "bin/git": 'mkdir "${@: -1}"',
    "bin/sudo": 'shift; "$@"',
    "bin/timeout": 'shift; "$@"',
    "bin/apt-get": 'echo apt-get >>"$CALLS"; exit 100',
    ...(isEquipped && { "bin/google-chrome": "" }),
  };
}

function runCi(machine: Machine, args: string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-ci-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "bin"));
  for (const name of REAL) {
    const path = execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();
    symlinkSync(path, join(folder, "bin", name));
  }
  for (const [path, code] of Object.entries(standIns(machine))) {
    writeFileSync(join(folder, path), `#!/usr/bin/env bash\n${code}\n`, { mode: 0o755 });
  }
  const log = join(folder, "calls");
  const env = { PATH: join(folder, "bin"), CALLS: log, ROOT: repositoryRoot };
  const result = spawnSync(SCRIPT, args, { env, encoding: "utf8" });
  const calls = existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
  return { status: result.status, output: result.stdout + result.stderr, calls };
}

it("runs every suite where all programs are there", () => {
  const { status, output, calls } = runCi({ isEquipped: true });
  expect({ status, calls }, output).toEqual({ status: 0, calls: ALL_SUITES });
  expect(existsSync(join(repositoryRoot, SMOKE_TEST))).toBe(true);
});

it("passes on a bare machine, and says what it could not install", () => {
  const { status, output, calls } = runCi({ isEquipped: false });
  expect({ status, last: calls.at(-1) }).toEqual({ status: 0, last: "npm run test:system" });
  expect(output).toContain("Chromium could not be installed.\n");
  // The installation runs beside the quick tests.
  expect(calls.toSorted()).toEqual(["apt-get", ...ALL_SUITES].toSorted());
});

it.for([
  ["quick --times", ["npm test -- --times", IN_CLONE]],
  ["system --shard=1/3", ["npm run test:system -- --shard=1/3"]],
])("runs the part %s alone, and fails with it", ([part, calls]) => {
  const args = part.split(" ");
  expect(runCi({ isEquipped: true }, args)).toMatchObject({ status: 0, calls });
  expect(runCi({ isEquipped: true, failing: calls.at(-1) }, args).status).toBe(1);
});

it("refuses an unknown part", () => {
  expect(runCi({ isEquipped: true }, ["sytem"])).toMatchObject({ status: 2, calls: [] });
});

it.for(ALL_SUITES)("fails as soon as %s fails", (failing) => {
  const { status, calls } = runCi({ isEquipped: true, failing });
  expect({ status, last: calls.at(-1) }).toEqual({ status: 1, last: failing });
});
