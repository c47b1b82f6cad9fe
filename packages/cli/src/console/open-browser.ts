import { spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: "open", win32: "explorer" };

/**
 * Opens an address in the user's browser. Arguments of processes are public, so the address goes
 * through a private file. Resolves with a function that removes the file.
 */
export async function openBrowser(url: string): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "strata-console-"));
  const path = join(folder, "open.html");
  await writeFile(path, `<!doctype html><meta http-equiv="refresh" content="0;url=${url}">`);
  spawn(OPENERS[process.platform] ?? "xdg-open", [path], { stdio: "ignore", detached: true })
    // On a machine without a desktop the printed address is enough.
    .on("error", () => {})
    .unref();
  return () => rm(folder, { recursive: true, force: true });
}
