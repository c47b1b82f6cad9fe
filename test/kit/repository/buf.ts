import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";

const BUF = createRequire(import.meta.url).resolve("@bufbuild/buf/bin/buf");

/** Runs `buf` in a folder of .proto files. Returns its errors, or "" if it succeeds. */
export function bufErrors(folder: string, args: readonly string[]): string {
  const options = { cwd: folder, encoding: "utf8" } as const;
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [BUF, ...args], options);
  if (error !== undefined) throw error;
  return status === 0 ? "" : `buf exited with code ${status}\n${stdout}${stderr}`;
}
