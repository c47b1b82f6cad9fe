import {
  chmod,
  chown,
  mkdir,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  writeFile,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { CodedError, decodeTextFile, messageOf } from "@stratalog/base";
import type { Owner } from "./deployment.ts";

/** A file to write, with its path relative to the deployment. */
export interface DeploymentFile {
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

export const MODE = { public: 0o644, group: 0o640, secret: 0o600, program: 0o755 } as const;

/** The directory of a deployment. Errors: DIRECTORY_UNUSABLE. */
export class DeploymentDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** The text of a file, or undefined if there is none. */
  read(path: string): Promise<string | undefined> {
    return this.#unlessMissing(path, async (at) => decodeTextFile(await readFile(at)));
  }

  /** The names in a folder, or undefined if there is none. */
  list(path: string): Promise<readonly string[] | undefined> {
    return this.#unlessMissing(path, (at) => readdir(at));
  }

  /** Creates a folder that only its owner can open, unless it exists. Resolves to the owner. */
  async makePrivateFolder(path: string, ownerInPlaceOfRoot = 0): Promise<Owner> {
    const at = join(this.path, path);
    try {
      await mkdir(this.path, { recursive: true });
      const isNew = (await mkdir(at, { recursive: true, mode: 0o700 })) !== undefined;
      if (isNew && isRoot()) await chown(at, ownerInPlaceOfRoot, -1);
      return await stat(at);
    } catch (error) {
      throw unusable("create", at, error);
    }
  }

  /**
   * Writes all files under other names first, so that a full disk cannot separate a certificate
   * from its key. Under root, a file gets the owner of its folder, as whom the containers run.
   */
  async write(files: readonly DeploymentFile[]): Promise<void> {
    const places = files.map((file) => {
      const at = join(this.path, file.path);
      return { ...file, at, draft: `${at}.${process.pid}.new` };
    });
    try {
      for (const { draft, text, mode } of places) {
        await mkdir(dirname(draft), { recursive: true });
        await writeFile(draft, text, { mode, flush: true });
        // A strict umask must not hide the CA's certificate from other users' containers.
        await chmod(draft, mode);
        if (isRoot()) await chown(draft, (await stat(dirname(draft))).uid, -1);
      }
      for (const { draft, at } of places) await rename(draft, at);
    } catch (error) {
      await Promise.allSettled(places.map(({ draft }) => rm(draft)));
      throw unusable("write to", this.path, error);
    }
  }

  async #unlessMissing<T>(path: string, use: (at: string) => Promise<T>): Promise<T | undefined> {
    const at = join(this.path, path);
    try {
      return await use(at);
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
      throw unusable("read", at, error);
    }
  }
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

function unusable(verb: string, path: string, cause: unknown): CodedError {
  return new CodedError("DIRECTORY_UNUSABLE", `cannot ${verb} ${path}: ${messageOf(cause)}`, {
    cause,
  });
}
