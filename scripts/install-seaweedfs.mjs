// Installs SeaweedFS, the S3 server of the tests, from conda-forge. Exits 1 where it cannot.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./run-program.mjs";

const INSTALL_MS_MAX = 180_000;
const prefix = join(root, "node_modules", ".cache", "seaweedfs");
const succeeds = (program, args) =>
  spawnSync(program, args, { stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;

const isThere =
  existsSync(join(prefix, "bin", "weed")) ||
  succeeds("sh", ["-c", "command -v weed"]) ||
  succeeds("micromamba", ["create", "-y", "-p", prefix, "-c", "conda-forge", "seaweedfs=4.18"]);
if (!isThere) {
  process.stdout.write(
    "SeaweedFS could not be installed: that needs micromamba and conda-forge.\n",
  );
  process.exitCode = 1;
}
