import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Makes a home directory for each host, and an `ssh` that runs its command there. A host without
 * its directory is down. Returns the folder that must come first in PATH.
 */
export function standInHosts(folder: string, hosts: readonly string[]): string {
  for (const host of hosts) mkdirSync(join(folder, "homes", host), { recursive: true });
  const bin = join(folder, "bin");
  mkdirSync(bin, { recursive: true });
  const script = `#!/bin/sh\ncd "$(dirname "$0")/../homes/$1" || exit 255\nHOST=$1 exec sh -c "$2"\n`;
  writeFileSync(join(bin, "ssh"), script, { mode: 0o755 });
  return bin;
}
