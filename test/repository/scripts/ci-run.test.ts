// The branches of .ci/run. Stand-ins for npm, node, git and apt-get record how they were called.
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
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
const NODE_DEPENDENT_TESTS = readFileSync(SCRIPT, "utf8").match(/(?<=^ {2})\S+\.test\.ts$/gm);
const ALL_SUITES = [
  "npm test",
  `npm test -- ${NODE_DEPENDENT_TESTS.join(" ")} on Node 20`,
  "npm run test:system",
];

interface Machine {
  /** It has a browser and micromamba. */
  readonly isEquipped: boolean;
  readonly required?: string;
  /** The one of `ALL_SUITES` that fails. */
  readonly failing?: string;
  /** The one of `NODE_DEPENDENT_TESTS` that its clone lacks. */
  readonly missing?: string;
}

function standIns({ isEquipped, failing }: Machine, folder: string): Record<string, string> {
  const npm = (suffix: string) =>
    `echo "npm $*${suffix}" >>"$CALLS"; [ "npm $*${suffix}" != "${failing}" ]`;
  return {
    "bin/npm": npm(""),
    "oldest/npm": npm(" on Node 20"),
    "bin/node": isEquipped ? `echo "${folder}/oldest"` : "exit 1",
    "bin/git": 'mkdir "${@: -1}"',
    "bin/sudo": 'shift; "$@"',
    "bin/timeout": 'shift; "$@"',
    "bin/apt-get": 'echo apt-get >>"$CALLS"; exit 100',
    ...(isEquipped && { "bin/google-chrome": "" }),
  };
}

/** Makes a clone that has only the script and the tests that it names. Returns the script's path. */
function makeClone({ missing }: Machine, folder: string): string {
  for (const path of [".ci/run", ...NODE_DEPENDENT_TESTS]) {
    if (path !== missing) cpSync(join(repositoryRoot, path), join(folder, "clone", path));
  }
  return join(folder, "clone/.ci/run");
}

function runCi(machine: Machine, args: string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-ci-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ["bin", "oldest"]) mkdirSync(join(folder, name));
  for (const name of REAL) {
    const path = execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();
    symlinkSync(path, join(folder, "bin", name));
  }
  for (const [path, code] of Object.entries(standIns(machine, folder))) {
    writeFileSync(join(folder, path), `#!/usr/bin/env bash\n${code}\n`, { mode: 0o755 });
  }
  const log = join(folder, "calls");
  const env = { PATH: join(folder, "bin"), CALLS: log, STRATALOG_REQUIRE: machine.required };
  const result = spawnSync(makeClone(machine, folder), args, { env, encoding: "utf8" });
  const calls = existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
  return { status: result.status, output: result.stdout + result.stderr, calls };
}

it.for([undefined, "", "browser,s3,node-20"])(
  "runs every suite where all programs are there, with STRATALOG_REQUIRE=%s",
  (required) => {
    const { status, output, calls } = runCi({ isEquipped: true, required });
    expect({ status, calls }, output).toEqual({ status: 0, calls: ALL_SUITES });
    expect(output).not.toContain("Skipped");
  },
);

it.for([undefined, "", "release"])(
  "passes on a bare machine and says what it skipped, with STRATALOG_REQUIRE=%s",
  (required) => {
    expect(runCi({ isEquipped: false, required })).toEqual({
      status: 0,
      output: "Skipped: npm test on Node 20.\nChromium could not be installed.\n",
      calls: ["npm test", "apt-get", "npm run test:system"],
    });
  },
);

it.for(["node-20", "s3, node-20 ,browser"])(
  "fails without Node 20 if %s is required",
  (required) => {
    expect(runCi({ isEquipped: false, required })).toEqual({
      status: 1,
      output: expect.stringContaining("Node 20 cannot be skipped"),
      calls: ["npm test"],
    });
  },
);

it.for([
  ["quick", "npm test"],
  ["node-20", "npm test on Node 20"],
  ["system --shard=1/3", "npm run test:system -- --shard=1/3"],
])("runs the part %s alone, and fails with it", ([part, call]) => {
  const args = part.split(" ");
  expect(runCi({ isEquipped: true }, args)).toMatchObject({ status: 0, calls: [call] });
  expect(runCi({ isEquipped: true, failing: call }, args).status).toBe(1);
});

it("fails before any test if a test that it names for Node 20 has moved", () => {
  const missing = NODE_DEPENDENT_TESTS.at(-1);
  expect(runCi({ isEquipped: true, missing })).toEqual({
    status: 1,
    output: expect.stringContaining(`There is no file ${missing}`),
    calls: [],
  });
});

it("refuses an unknown part", () => {
  expect(runCi({ isEquipped: true }, ["sytem"])).toMatchObject({ status: 2, calls: [] });
});

it.for(ALL_SUITES)("fails as soon as %s fails", (failing) => {
  const { status, calls } = runCi({ isEquipped: true, failing });
  expect({ status, last: calls.at(-1) }).toEqual({ status: 1, last: failing });
});
