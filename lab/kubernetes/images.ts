import { createHash } from "node:crypto";
import { createReadStream, existsSync, realpathSync } from "node:fs";
import { chmod, cp, mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { Programs } from "../../test/kit/outside/kubernetes/programs.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";

export const IMAGE = { repository: "localhost/stratalog", tag: "lab" } as const;
/** The image of the container that holds a pod's namespaces. */
export const PAUSE_IMAGE = "localhost/pause:lab";

const CLI = join(repositoryRoot, "packages/cli");
const LIBRARIES = "/usr/lib";
const ENV = ["PATH=/usr/bin", `LD_LIBRARY_PATH=${LIBRARIES}`, "NODE_ENV=production"];
const CONFIGS = {
  [`${IMAGE.repository}:${IMAGE.tag}`]: { Entrypoint: ["strata"], User: "10001" },
  [PAUSE_IMAGE]: { Entrypoint: ["sleep", "infinity"], User: "65535" },
};

/**
 * Writes both images as `docker save` would, and resolves with the path. In place of a base image
 * from a registry they have this machine's Node and the built command line.
 */
export async function packImages(programs: Programs): Promise<string> {
  const folder = join(programs.directory, "images");
  const root = join(folder, "root");
  await copyPrograms(programs, root);
  await copyPackage(CLI, join(root, "app"), ["package.json", "bin", "lib"]);
  await symlink("/app/bin/strata.js", join(root, "usr/bin/strata"));
  await chmod(join(root, "app/bin/strata.js"), 0o755);
  await programs.run(["tar", "-C", root, "-cf", join(folder, "layer.tar"), "."]);
  await rm(root, { recursive: true });
  const hash = createHash("sha256");
  await pipeline(createReadStream(join(folder, "layer.tar")), hash);
  const rootfs = { type: "layers", diff_ids: [`sha256:${hash.digest("hex")}`] };
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  const manifest = [];
  for (const [name, own] of Object.entries(CONFIGS)) {
    const Config = `${own.Entrypoint[0]}.json`;
    const config = { ...own, Env: ENV };
    await writeFile(
      join(folder, Config),
      JSON.stringify({ os: "linux", architecture, rootfs, config }),
    );
    manifest.push({ Config, RepoTags: [name], Layers: ["layer.tar"] });
  }
  await writeFile(join(folder, "manifest.json"), JSON.stringify(manifest));
  const archive = join(programs.directory, "images.tar");
  await programs.run(["tar", "-C", folder, "-cf", archive, "."]);
  await rm(folder, { recursive: true });
  return archive;
}

async function copyPrograms(programs: Programs, root: string): Promise<void> {
  const sources = { node: process.execPath, env: "/usr/bin/env", sleep: "/bin/sleep" };
  const copy = (from: string, to: string): Promise<void> => cp(realpathSync(from), join(root, to));
  for (const [name, path] of Object.entries(sources)) {
    await copy(path, `usr/bin/${name}`);
    const libraries = (await programs.run(["ldd", path])).match(/\/\S+/g) ?? [];
    // The image has no list of this machine's library folders. Only the loader needs its own path.
    for (const library of libraries) {
      const file = basename(library);
      await copy(library, file.startsWith("ld-") ? library : join(LIBRARIES, file));
    }
  }
}

/** Copies a package and all that it depends on. Only a second version of a name is nested. */
async function copyPackage(from: string, app: string, entries: readonly string[]): Promise<void> {
  await mkdir(app, { recursive: true });
  for (const entry of entries) await cp(join(from, entry), join(app, entry), { recursive: true });
  const hoisted = new Map<string, string>();
  const queue = [{ source: from, target: app }];
  for (const { source, target } of queue) {
    for (const name of await dependenciesOf(source)) {
      const found = findPackage(source, name);
      if (found === undefined || hoisted.get(name) === found) continue;
      const place = join(hoisted.has(name) ? target : app, "node_modules", name);
      if (!hoisted.has(name)) hoisted.set(name, found);
      await cp(found, place, { recursive: true });
      queue.push({ source: found, target: place });
    }
  }
}

async function dependenciesOf(folder: string): Promise<string[]> {
  const text = await readFile(join(folder, "package.json"), "utf8");
  const manifest = JSON.parse(text) as Record<string, object | undefined>;
  return Object.keys({ ...manifest["dependencies"], ...manifest["optionalDependencies"] });
}

/** Undefined for an optional package of another platform. */
function findPackage(from: string, name: string): string | undefined {
  const path = join(from, "node_modules", name);
  if (existsSync(path)) return realpathSync(path);
  return from === dirname(from) ? undefined : findPackage(dirname(from), name);
}
