// Installs Schemathesis, the fuzzer of the HTTP API, from PyPI. Exits 1 where it cannot.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const STEP_MS_MAX = 10 * 60_000;
const folder = join(root, "node_modules", ".cache", "schemathesis");

function run(program, ...args) {
  const options = { encoding: "utf8", timeout: STEP_MS_MAX };
  const { status, stderr, error } = spawnSync(program, args, options);
  if (status === 0) return;
  process.stdout.write(`Schemathesis is not installed: ${error ?? stderr}\n`);
  process.exit(1);
}

run("python3", "-m", "venv", folder);
run(join(folder, "bin", "pip"), "install", "--quiet", "--no-compile", "schemathesis==4.32.5");
