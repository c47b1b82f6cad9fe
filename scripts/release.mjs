// Runs `strata` of a release: `node scripts/release.mjs 0.11.0 broker --config FILE`. With the
// version alone it prints where that program is. The first call makes, installs and builds it.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const RELEASES = JSON.parse(readFileSync(new URL("releases.json", import.meta.url), "utf8"));
const COMMITS = new Map(RELEASES.map((release) => [release.version, release.commit]));
/** How long to wait for another process that builds the same release. */
const WAIT_MS_MAX = 10 * 60_000;
const POLL_MS = 250;

const [version, ...args] = process.argv.slice(2);
if (!COMMITS.has(version)) fail(`name one of ${[...COMMITS.keys()].join(", ")}`);
const commit = String(COMMITS.get(version));
const root = dirname(dirname(fileURLToPath(import.meta.url)));
const releases = join(root, "test-results", "releases");
const folder = join(releases, commit.slice(0, 12));

function fail(message) {
  process.stderr.write(`release: ${message}\n`);
  process.exit(1);
}

function setUp(place) {
  const setup = [join(place, "scripts", "setup.mjs")];
  const { status, stderr } = spawnSync(process.execPath, setup, { encoding: "utf8" });
  if (status !== 0) fail(`the release cannot be built\n${stderr}`);
}

/** The built release, whole or not there at all: several tests may ask for it at the same time. */
function make() {
  const git = ["-C", root];
  if (spawnSync("git", [...git, "cat-file", "-e", `${commit}^{commit}`]).status !== 0) {
    fail(`the history lacks commit ${commit.slice(0, 12)}; fetch all of it`);
  }
  const half = mkdtempSync(join(releases, "new-"));
  process.once("exit", () => rmSync(half, { recursive: true, force: true }));
  const archive = join(half, "release.tar");
  execFileSync("git", [...git, "archive", "--output", archive, commit]);
  execFileSync("tar", ["-xf", archive, "-C", half]);
  rmSync(archive);
  // The types of a release have been checked, and that is half of the compiler's work.
  const config = join(half, "tsconfig.base.json");
  writeFileSync(config, readFileSync(config, "utf8").replace('"strict"', '"noCheck": true, $&'));
  setUp(half);
  try {
    renameSync(half, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  }
}

/** Whether the process that wrote a lock file still runs. Signal 0 only checks that it exists. */
function isHeld(lock) {
  try {
    const pid = Number(readFileSync(lock, "utf8"));
    return pid > 0 && process.kill(pid, 0);
  } catch {
    return false;
  }
}

/**
 * Waits while another process builds the release, so that test files which start together build it
 * once. The lock only saves work: `make` is also correct when two processes run it.
 */
async function takeLock() {
  mkdirSync(releases, { recursive: true });
  const lock = `${folder}.lock`;
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  while (!existsSync(folder) && performance.now() < deadlineMs) {
    try {
      writeFileSync(lock, String(process.pid), { flag: "wx" });
      process.once("exit", () => rmSync(lock, { force: true }));
      return;
    } catch (error) {
      if (error.code !== "EEXIST") throw error;
    }
    await delay(POLL_MS);
    if (!isHeld(lock)) rmSync(lock, { force: true });
  }
}

if (!existsSync(folder)) await takeLock();
if (existsSync(folder)) setUp(folder);
else make();
const program = join(folder, "packages", "cli", "bin", "strata.js");
if (args.length === 0) {
  process.stdout.write(`${program}\n`);
} else {
  const child = spawn(process.execPath, [program, ...args], { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
  child.on("close", (code) => (process.exitCode = code ?? 1));
}
