// Installs the runtimes and tools that the archives are tried with. Exits 1 where it cannot.
// They stay out of the workspace, because they are large and need their install scripts.
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const STEP_MS_MAX = 10 * 60_000;
/** The packages must refuse these with a clear message. */
const NODE_MAJORS = ["20", "22", "24"];
const FROM_NPM = { bun: "1.5.0", deno: "2.9.11", jest: "30.5.2", pnpm: "12.32.0" };
const folder = join(root, "test-results", "runtimes");

function run(program, ...args) {
  const options = { cwd: folder, encoding: "utf8", timeout: STEP_MS_MAX };
  const { status, stdout, stderr, error } = spawnSync(program, args, options);
  if (status === 0) return stdout.trim();
  process.stdout.write(`The runtimes are not installed: ${error ?? stderr + stdout}\n`);
  return process.exit(1);
}

mkdirSync(folder, { recursive: true });
const manifest = { private: true, dependencies: FROM_NPM };
writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
run("npm", "install", "--no-audit", "--no-fund");

const programs = {};
for (const name of Object.keys(FROM_NPM)) {
  programs[name] = join(folder, "node_modules", ".bin", name);
}
for (const major of NODE_MAJORS) {
  const bin = run(process.execPath, join(root, "scripts", "install-node.mjs"), major);
  programs[`node${major}`] = join(bin, "node");
}
// The tests find each program through this file.
writeFileSync(join(folder, "programs.json"), JSON.stringify(programs));
