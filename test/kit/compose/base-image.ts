import { spawn } from "node:child_process";
import { cp, mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { realpathSync } from "node:fs";
import { execute } from "../compose/engine.ts";

const DEBIAN = "bookworm";
/** The Dockerfile's major version of Node. */
const NODE = "26";
/** Where the machine's own extra authority stands in the stand-in, for the package registry. */
const AUTHORITY = "/etc/ssl/host/extra.pem";

/** The image to build on, and what to say of it. */
export interface BaseImage {
  readonly reference: string;
  readonly description: string;
}

/**
 * The base image of the environment (`STRATALOG_BASE_IMAGE`), else the one that the Dockerfile names
 * if the engine has it, else a stand-in: a Debian root with the same Node in it, or with this
 * machine's where that cannot be installed.
 */
export async function prepareBaseImage(): Promise<BaseImage> {
  const named = process.env["STRATALOG_BASE_IMAGE"];
  if (named !== undefined) return { reference: named, description: named };
  const usual = `node:${NODE}-${DEBIAN}-slim`;
  if (await hasImage(usual)) return { reference: usual, description: usual };
  const node = await execute([process.execPath, "scripts/install-node.mjs", NODE]).then(
    (folder) => join(folder.trim(), "node"),
    () => process.execPath,
  );
  const version = (await execute([node, "--print", "process.versions.node"])).trim();
  const reference = `stratalog-stand-in-base:node-${version}`;
  if (!(await hasImage(reference))) await makeStandIn(reference, realpathSync(node));
  return { reference, description: `a Debian ${DEBIAN} root with Node ${version}` };
}

export async function hasImage(reference: string): Promise<boolean> {
  try {
    await execute(["docker", "image", "inspect", reference]);
    return true;
  } catch {
    // The engine has no such image: that is the answer.
    return false;
  }
}

async function makeStandIn(reference: string, node: string): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "stratalog-base-"));
  try {
    const packages = "--include=ca-certificates";
    await execute(["debootstrap", "--variant=minbase", packages, DEBIAN, root]);
    await copyNode(node, root);
    const changes: string[] = [];
    const authority = process.env["NODE_EXTRA_CA_CERTS"];
    if (authority !== undefined) {
      await mkdir(dirname(join(root, AUTHORITY)), { recursive: true });
      await cp(authority, join(root, AUTHORITY), { dereference: true });
      changes.push("--change", `ENV NODE_EXTRA_CA_CERTS=${AUTHORITY}`);
    }
    await importRoot(root, [...changes, "-", reference]);
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

/** Node with its npm, where Debian would have them. */
async function copyNode(node: string, root: string): Promise<void> {
  await cp(node, join(root, "usr/bin/node"));
  // The Node of conda-forge has its own libraries, in the folder `lib` beside its `bin`.
  for (const library of (await execute(["ldd", node])).match(/\S+\/bin\/\.\.\/lib\/\S+/g) ?? []) {
    await cp(library, join(root, "usr/lib", basename(library)), { dereference: true });
  }
  const npm = realpathSync((await execute(["sh", "-c", "command -v npm"])).trim());
  const modules = join(root, "usr/lib/node_modules");
  await cp(join(dirname(npm), ".."), join(modules, "npm"), { recursive: true });
  for (const name of ["npm", "npx"]) {
    await symlink(`../lib/node_modules/npm/bin/${name}-cli.js`, join(root, "usr/bin", name));
  }
}

/** Packs a root into an image without a file between. */
async function importRoot(root: string, args: readonly string[]): Promise<void> {
  const pack = spawn("tar", ["-C", root, "-c", "."], { stdio: ["ignore", "pipe", "inherit"] });
  const load = spawn("docker", ["import", ...args], { stdio: ["pipe", "ignore", "inherit"] });
  pack.stdout.pipe(load.stdin);
  const codes = await Promise.all(
    [pack, load].map(
      (child) => new Promise<number | null>((resolve) => child.once("close", resolve)),
    ),
  );
  if (codes.some((code) => code !== 0))
    throw new Error(`tar and docker import ended with ${codes.join()}`);
}
