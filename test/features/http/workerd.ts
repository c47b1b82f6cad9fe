// Workers in Cloudflare's own runtime.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { canRun, repositoryRoot } from "../../kit/skips.ts";

const MINIFLARE = join(repositoryRoot, "node_modules/.cache/miniflare/node_modules/miniflare");

export const hasWorkerd = canRun({
  need: "workerd",
  isMet: existsSync(MINIFLARE),
  name: "the guide's Worker in workerd",
  reason: "Miniflare is not installed: `npm run test:all -- worker` installs it",
});

/** Bundles a Worker with the SDK as it is shipped. An import from Node would stay, and fail. */
export async function bundleWorker(path: string): Promise<string> {
  const input = join(repositoryRoot, path);
  await using bundle = await rolldown({ input, platform: "browser", tsconfig: false });
  return (await bundle.generate({ format: "es" })).output[0].code;
}

/** Starts a Worker without `nodejs_compat`, and resolves with the function that stops it. */
export async function startWorker(options: {
  readonly script: string;
  readonly port: number;
  readonly variables: Record<string, string>;
  /** The customer of each session. */
  readonly sessions: Record<string, string>;
}): Promise<() => Promise<void>> {
  const { Miniflare } = createRequire(import.meta.url)(MINIFLARE);
  const variables = Object.entries(options.variables).map(([name, value]) => [
    name,
    { type: "text", value },
  ]);
  const modules = { "worker.js": { type: "esm", contents: options.script } };
  const config = {
    name: "shop",
    compatibilityDate: "2026-04-01",
    manifest: { mainModule: "worker.js", modules },
    env: { ...Object.fromEntries(variables), SESSIONS: { type: "kv", id: "SESSIONS" } },
  };
  const worker = new Miniflare({
    workers: [{ config }],
    host: "127.0.0.1",
    port: options.port,
    // Otherwise Miniflare downloads the data of `request.cf`.
    cf: false,
  });
  const sessions = await worker.getKVNamespace("SESSIONS");
  for (const entry of Object.entries(options.sessions)) await sessions.put(...entry);
  return () => worker.dispose();
}
