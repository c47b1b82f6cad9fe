// Installs Miniflare, which runs a Worker in Cloudflare's workerd. Exits 1 where it cannot.
// It stays out of the workspace, so that a set-up does not download that runtime.
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const INSTALL_MS_MAX = 10 * 60_000;
const VERSION = "5.20261225.2";
const folder = join(root, "node_modules", ".cache", "miniflare");

mkdirSync(folder, { recursive: true });
const manifest = { private: true, dependencies: { miniflare: VERSION } };
writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
const args = ["install", "--ignore-scripts", "--no-audit", "--no-fund"];
const options = { cwd: folder, encoding: "utf8", timeout: INSTALL_MS_MAX };
const { status, stdout, stderr, error } = spawnSync("npm", args, options);
if (status !== 0) {
  process.stdout.write(`Miniflare is not installed: ${error ?? stderr + stdout}\n`);
  process.exit(1);
}
