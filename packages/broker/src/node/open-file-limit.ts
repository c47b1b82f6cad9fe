import { readFileSync } from "node:fs";

/** The number of files that this process may have open. Undefined if the system does not say. */
export function readOpenFileLimit(): number | undefined {
  try {
    const found = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"));
    return found === null ? undefined : Number(found[1]);
  } catch {
    // Only Linux has that file.
    return undefined;
  }
}
