// Unpacks promtool, which tests the alert rules, from Debian's package into node_modules/.cache.
// Installing that package would also start a Prometheus server. Exits 1 where it cannot.
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const INSTALL_MS_MAX = 180_000;
const cwd = join(root, "node_modules", ".cache", "promtool");
const succeeds = (command) =>
  spawnSync("sh", ["-c", command], { cwd, stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;
const unpacks = (name) =>
  succeeds(
    `rm -f *.deb && apt-get download ${name} && dpkg-deb -x *.deb . && usr/bin/promtool --version`,
  );

mkdirSync(cwd, { recursive: true });
const isThere = succeeds("promtool --version || usr/bin/promtool --version");
// Some distributions have a separate package for promtool.
if (!isThere && !unpacks("prometheus") && !unpacks("promtool")) {
  process.stderr.write("promtool could not be installed: that needs apt-get with current lists.\n");
  process.exitCode = 1;
}
