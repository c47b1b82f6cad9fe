import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import process from "node:process";
import { condaFolder } from "../install-from-conda.mjs";

const DEBIAN = "/usr/lib/postgresql";

/** The server refuses to run as root, so root starts it as an unprivileged user. */
export const POSTGRES_OWNER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** The folder and version of a PostgreSQL that its owner can run, if there is one. */
export function findPostgres() {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).reverse() : [];
  const folders = [
    ...(process.env["PATH"] ?? "").split(delimiter),
    condaFolder("PostgreSQL"),
    ...versions.map((version) => join(DEBIAN, version, "bin")),
  ];
  for (const initdb of folders.map((each) => join(each, "initdb")).filter(existsSync)) {
    // The PATH may have links to only some of the programs.
    const folder = dirname(realpathSync(initdb));
    const { status, stdout } = spawnSync(join(folder, "postgres"), ["--version"], {
      ...POSTGRES_OWNER,
      cwd: "/",
    });
    if (status === 0) return { folder, version: /\d+\.\d+/.exec(String(stdout))?.[0] };
  }
  return undefined;
}
