import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { needsS3Server, S3Server } from "../../test/kit/outside/s3-server.ts";

/** An object store that can be taken away and brought back. */
export interface KillableStore extends AsyncDisposable {
  readonly name: string;
  readonly settings: Readonly<Record<string, string>>;
  kill(): Promise<void>;
  restart(): Promise<void>;
}

/** SeaweedFS where it is installed, otherwise a directory in `parent`. */
export async function startStore(parent: string): Promise<KillableStore> {
  if (needsS3Server("the archive").isMet) {
    const server = await S3Server.start(parent);
    return {
      name: "SeaweedFS",
      settings: server.settings(),
      kill: () => server.kill(),
      restart: () => server.restart(),
      [Symbol.asyncDispose]: () => server.stop(),
    };
  }
  const [path, away] = [join(parent, "archive"), join(parent, "unmounted")];
  await mkdir(path);
  return {
    name: "a directory",
    settings: { "remote.storage.url": pathToFileURL(path).href },
    kill: () => rename(path, away),
    restart: () => rename(away, path),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
