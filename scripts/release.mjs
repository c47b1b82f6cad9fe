// Runs `strata` of a release: `node scripts/release.mjs 0.2.0 broker --config FILE`. With the
// version alone it prints where that program is. The first call makes, installs and builds it.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

const COMMITS = new Map([
  ["0.1.0", "4487a603c99d5c13880c6bf93f9f460501dc1332"],
  ["0.2.0", "8f2ed1fea80bdbc68efbd14af0bf39ec6fcfd4cf"],
]);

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

/** The files of the release, whole or not there at all. */
function checkOut() {
  if (existsSync(folder)) return;
  const git = ["-C", root];
  if (spawnSync("git", [...git, "cat-file", "-e", `${commit}^{commit}`]).status !== 0) {
    fail(`the history lacks commit ${commit.slice(0, 12)}; fetch all of it`);
  }
  mkdirSync(releases, { recursive: true });
  const half = mkdtempSync(join(releases, "new-"));
  const archive = join(half, "release.tar");
  execFileSync("git", [...git, "archive", "--output", archive, commit]);
  execFileSync("tar", ["-xf", archive, "-C", half]);
  rmSync(archive);
  renameSync(half, folder);
}

checkOut();
const setup = spawnSync(process.execPath, [join(folder, "scripts", "setup.mjs")], {
  encoding: "utf8",
});
if (setup.status !== 0) fail(`the release cannot be built\n${setup.stderr}`);
const program = join(folder, "packages", "cli", "bin", "strata.js");
if (args.length === 0) {
  process.stdout.write(`${program}\n`);
} else {
  const child = spawn(process.execPath, [program, ...args], { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
  child.on("close", (code) => (process.exitCode = code ?? 1));
}
