// Where the packages are. This file is loaded before anything is installed.
import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { root } from "./tools.mjs";

/** Matches a path from the repository's root up to the `src` folder of its package. */
export const PACKAGE_SOURCE = /^packages\/(?:[^/]+\/)??[^/]+\/src\//;

/**
 * The folder of each package, relative to the repository. It is in `packages`, or in a layer there.
 * @returns {string[]}
 */
export function packageFolders() {
  const isPackage = (folder) => existsSync(join(root, folder, "package.json"));
  const foldersIn = (parent) =>
    readdirSync(join(root, parent), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => `${parent}/${name}`);
  return foldersIn("packages").flatMap((folder) =>
    isPackage(folder) ? [folder] : foldersIn(folder).filter(isPackage),
  );
}

/**
 * The folder of a package, relative to the repository.
 * @param {string} name without the scope, such as "log-store"
 * @returns {string}
 */
export function packageFolder(name) {
  const folder = packageFolders().find((each) => basename(each) === name);
  if (folder === undefined) throw new Error(`there is no package "${name}"`);
  return folder;
}
