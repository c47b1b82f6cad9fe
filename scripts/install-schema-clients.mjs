// Installs three clients of schema registries into test-results. Exits 1 where it cannot.
// They stay out of the workspace, because Confluent's brings the SDKs of three clouds.
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const STEP_MS_MAX = 10 * 60_000;
const NPM_CLIENTS = [
  "@confluentinc/schemaregistry@1.10.1",
  "@kafkajs/confluent-schema-registry@4.1.0",
];
const folder = join(root, "test-results", "schema-clients");
const requirements = join(root, "test/features/schemas/clients/requirements.txt");

function run(program, ...args) {
  const options = { cwd: folder, encoding: "utf8", timeout: STEP_MS_MAX };
  const { status, stderr, error } = spawnSync(program, args, options);
  if (status === 0) return;
  process.stdout.write(`The clients of schema registries are not installed: ${error ?? stderr}\n`);
  process.exit(1);
}

mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, "package.json"), '{ "private": true }\n');
run("python3", "-m", "venv", "python");
run(join(folder, "python", "bin", "pip"), "install", "--quiet", "--no-compile", "-r", requirements);
const flags = ["--ignore-scripts", "--no-audit", "--no-fund"];
run("npm", "install", ...flags, ...NPM_CLIENTS);
