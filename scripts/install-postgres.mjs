// Installs PostgreSQL for the tests of projections, unless there is one. Exits 1 where it cannot.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { condaPackage } from "./install-from-conda.mjs";
import { findPostgres, POSTGRES_OWNER } from "./tests/postgres-programs.mjs";

if (!findPostgres()) condaPackage({ name: "PostgreSQL", program: "initdb", spec: "postgresql=18" });
// The server's user cannot reach programs in root's home, so root may need Debian's package.
if (!findPostgres() && POSTGRES_OWNER !== undefined) {
  process.stderr.write("Installing PostgreSQL with apt-get.\n");
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  for (const args of [["update"], ["install", "-y", "--no-install-recommends", "postgresql"]]) {
    spawnSync("apt-get", ["-qq", ...args], {
      env,
      stdio: ["ignore", "ignore", "inherit"],
      timeout: 300_000,
    });
  }
}
process.exitCode = findPostgres() ? 0 : 1;
