// Makes a fresh clone ready: dependencies exactly as locked, then the build. A second run finds the stamp and does
// nothing, unless `--build` asks for the build. An older Node must get as far as `checkNode`, so this file and its
// imports use no new syntax.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join, relative } from "node:path";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { packageFolders } from "./packages.mjs";
import { root, toolPath } from "./tools.mjs";

const modules = join(root, "node_modules");
const STAMP = ".stratalog-setup.json";
const stampPath = join(modules, STAMP);
const PNPM = "pnpm@12.32.0";
const NODE_MAJOR_MIN = 26;
/** All packages, then what users install. */
const BUILD = [
  ["typescript/bin/tsc", "-b"],
  ["rolldown/bin/cli.mjs", "-c"],
];
const BUNDLES = ["client/lib/index.cjs", "testing/lib/index.cjs", "cli/lib/strata/main.js"].map(
  (path) => join(root, "packages", path),
);
const STEP_MS_MAX = 30 * 60_000;
const POLL_MS = 250;

const say = (message) => process.stderr.write(`setup: ${message}\n`);

function checkNode() {
  if (Number.parseInt(process.versions.node, 10) >= NODE_MAJOR_MIN) return;
  fail(`Stratalog needs Node ${NODE_MAJOR_MIN} or newer; this is ${process.version}`);
}

function fail(message, output = "") {
  process.stderr.write(`${output === "" ? "" : `${output.trimEnd()}\n`}setup: ${message}\n`);
  process.exit(1);
}

/** Runs a program quietly; its output is shown only when it fails. */
function run(command, args, options = {}) {
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      cwd: root,
      stdio: ["ignore", "pipe", "pipe"],
      timeout: STEP_MS_MAX,
      ...options,
    });
    let output = "";
    child.stdout.on("data", (chunk) => (output += chunk));
    child.stderr.on("data", (chunk) => (output += chunk));
    child.on("error", (error) => resolve({ code: -1, output: `${output}${error.message}\n` }));
    child.on("close", (code, signal) => {
      if (child.killed) output += `\nThis step timed out after ${STEP_MS_MAX / 60_000} minutes.`;
      else if (signal !== null) output += `\nThis step was killed by ${signal}.`;
      resolve({ code: code ?? -1, output });
    });
  });
}

/** A file that is missing or half written counts as empty. */
function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return {};
  }
}

function writeStamp(stamp) {
  mkdirSync(modules, { recursive: true });
  // A set-up that waits for this one must never read half a stamp.
  const draft = `${stampPath}.${process.pid}`;
  writeFileSync(draft, `${JSON.stringify(stamp)}\n`);
  renameSync(draft, stampPath);
}

function workspaceFolders() {
  const others = ["test", "lab", "bench", "examples", "scripts", "scripts/docs"];
  return [...packageFolders(), ...others].map((folder) => join(root, folder));
}

/** What an installation depends on: the lockfile, every manifest, the platform and the Node that chose binaries. */
function installDigest() {
  const hash = createHash("sha256");
  hash.update(`${process.platform} ${process.arch} ${process.versions.modules}\n`);
  const manifests = workspaceFolders().map((folder) => join(folder, "package.json"));
  const files = ["pnpm-lock.yaml", "pnpm-workspace.yaml", "package.json", ".npmrc"];
  for (const path of [...files.map((name) => join(root, name)), ...manifests]) {
    if (existsSync(path)) hash.update(relative(root, path)).update(readFileSync(path));
  }
  return hash.digest("hex");
}

function* sourceFiles(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* sourceFiles(path);
    else if (!entry.name.endsWith(".test.ts")) yield path;
  }
}

/** What a build depends on, by size and time of change: cheap enough for every start. */
function buildDigest() {
  const hash = createHash("sha256");
  const addFile = (path) => {
    const { size, mtimeMs } = statSync(path);
    hash.update(`${relative(root, path)} ${size} ${mtimeMs}\n`);
  };
  for (const name of readdirSync(root)) {
    if (/^(?:tsconfig|rolldown)/.test(name)) addFile(join(root, name));
  }
  const testBundle = join(root, "scripts", "tests", "test-bundle.mjs");
  if (existsSync(testBundle)) addFile(testBundle);
  const proto = join(root, "proto");
  if (existsSync(proto)) for (const path of sourceFiles(proto)) addFile(path);
  for (const folder of workspaceFolders()) {
    for (const name of existsSync(folder) ? readdirSync(folder) : []) {
      if (/^(?:tsconfig.*\.json|build\.mjs)$/.test(name)) addFile(join(folder, name));
    }
    const source = join(folder, "src");
    if (existsSync(source)) for (const path of sourceFiles(source)) addFile(path);
  }
  return hash.digest("hex");
}

function seconds(startMs) {
  return `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
}

function remove(path) {
  rmSync(path, { recursive: true, force: true, maxRetries: 5 });
}

/** Whether every package has its dependencies. A stamp cannot tell that a folder was deleted. */
function hasDependencies() {
  return [root, ...workspaceFolders()].every((folder) => {
    const { dependencies, devDependencies } = readJson(join(folder, "package.json"));
    return Object.keys({ ...dependencies, ...devDependencies }).every((name) =>
      existsSync(join(folder, "node_modules", name, "package.json")),
    );
  });
}

/** pnpm does not correct its links in the root when a package has moved to another folder. */
function hasBrokenLinks() {
  const scope = join(modules, "@stratalog");
  const names = existsSync(scope) ? readdirSync(scope) : [];
  return names.some((name) => !existsSync(join(scope, name, "package.json")));
}

/** pnpm trusts what it finds in node_modules, so a doubtful installation has to go first. */
function removeInstallation() {
  for (const folder of workspaceFolders()) remove(join(folder, "node_modules"));
  for (const name of readdirSync(modules)) {
    // .cache has the outside programs of the tests, which take minutes to install.
    if (name !== ".cache" && name !== STAMP) remove(join(modules, name));
  }
}

/** The compiler trusts its earlier output in the same way. */
function removeBuild() {
  for (const folder of workspaceFolders()) remove(join(folder, "dist"));
}

async function install() {
  const startMs = performance.now();
  say("installing dependencies (only when they change) ...");
  const flags = "--frozen-lockfile --prod=false";
  // pnpm reads npm's files, but not its variables, and would ignore the mirror that one names.
  const registry = process.env.npm_config_registry ?? process.env.NPM_CONFIG_REGISTRY;
  // On Windows, npx is a batch file, which only a shell can run.
  const { code, output } = await run(`npx --yes ${PNPM} install ${flags}`, [], {
    shell: true,
    env: { pnpm_config_registry: registry, ...process.env, CI: "true" },
  });
  if (code !== 0) {
    fail(`the installation failed; is the npm registry reachable? (exit ${code})`, output);
  }
  say(`dependencies installed in ${seconds(startMs)}`);
}

/** Builds, and calls `onErrors` before it fails if a tool has ended by itself with errors. */
async function build(onErrors) {
  const startMs = performance.now();
  say("building ...");
  for (const [program, ...args] of BUILD) {
    const { code, output } = await run(process.execPath, [toolPath(program), ...args]);
    if (code > 0) onErrors();
    if (code !== 0) fail(`the build failed (exit ${code})`, output);
  }
  say(`built in ${seconds(startMs)}`);
}

function isRunning(pid) {
  try {
    // Signal 0 only checks that the process exists.
    return pid !== undefined && pid !== process.pid && process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Waits for a set-up in another terminal, whose unfinished work must not be taken for damage. */
async function waitForOtherSetup() {
  for (let polls = 0; ; polls++) {
    const { pid } = readJson(stampPath);
    // The id in an old stamp may belong to another program by now.
    if (!isRunning(pid) || Date.now() - statSync(stampPath).mtimeMs > STEP_MS_MAX) return;
    if (polls === 0) say(`waiting for the set-up that process ${pid} is running ...`);
    await delay(POLL_MS);
  }
}

/**
 * The stamp has a digest for each finished step. A step's digest is removed before the step begins,
 * so that a run which fails or is killed leaves none, and the next run does that step from scratch.
 */
async function setUp(isBuildForced) {
  await waitForOtherSetup();
  const before = readJson(stampPath);
  const wanted = { install: installDigest(), build: buildDigest() };
  const isInstalled = before.install === wanted.install && hasDependencies();
  const isBuilt = before.build === wanted.build && BUNDLES.every((path) => existsSync(path));
  if (isInstalled && isBuilt && !isBuildForced) return;
  if (!isInstalled) {
    writeStamp({ build: before.build, pid: process.pid });
    const isUpdate = before.install !== undefined && before.install !== wanted.install;
    // `npm install` in a clone, or of its git address, installs other versions and no .modules.yaml.
    const isOurs = existsSync(join(modules, ".modules.yaml"));
    if (!isUpdate || !isOurs || hasBrokenLinks()) removeInstallation();
    await install();
  }
  writeStamp({ install: wanted.install, pid: process.pid });
  if (before.build === undefined) removeBuild();
  // Errors in a clone that has been built before come from an edit, and the next build may be
  // incremental. Otherwise the installation may be at fault.
  await build(() => writeStamp(before.build === undefined ? {} : { ...wanted, build: "failed" }));
  writeStamp(wanted);
}

// The root's `prepare` is this program, for npm. pnpm runs it too, at the end of an installation that was begun above.
const { npm_lifecycle_event: event, npm_config_user_agent: agent = "" } = process.env;
if (event === "prepare" && agent.startsWith("pnpm")) process.exit(0);

checkNode();
await setUp(process.argv.includes("--build"));
