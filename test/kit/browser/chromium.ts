import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type Browser, chromium } from "playwright-core";

const NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/** The browser that STRATALOG_CHROMIUM names, else one on the PATH. None is downloaded. */
export const chromiumPath: string | undefined =
  process.env["STRATALOG_CHROMIUM"] ??
  NAMES.flatMap((name) =>
    (process.env["PATH"] ?? "").split(delimiter).map((folder) => join(folder, name)),
  ).find((path) => existsSync(path));

/** Starts a browser that resolves no name, so it reaches only 127.0.0.1. */
export function launchChromium(): Promise<Browser> {
  if (chromiumPath === undefined)
    throw new Error("no Chromium on the PATH or in STRATALOG_CHROMIUM");
  const args = [
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--disable-gpu",
  ];
  return chromium.launch({ executablePath: chromiumPath, args });
}
