import { execSync } from "node:child_process";
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../tools.mjs";
import { publishedManifest, publishedPage } from "./published-form.mjs";

const FOLDERS = ["packages/client", "packages/testing", "packages/cli"];

/**
 * Packs the built packages that users install, and returns the paths of their archives. They are
 * packed from a copy, so that the clone's files never change.
 * @param {string} destination
 * @returns {string[]}
 */
export function packArchives(destination) {
  using copy = mkdtempDisposableSync(join(tmpdir(), "stratalog-pack-"));
  for (const [index, { files }] of npmPack(root, "--dry-run").entries()) {
    const paths = files.map(({ path }) => path);
    copyPackage(FOLDERS[index], paths, copy.path);
  }
  return npmPack(copy.path).map(({ filename }) => {
    cpSync(join(copy.path, filename), join(destination, filename));
    return join(destination, filename);
  });
}

function copyPackage(folder, files, copy) {
  for (const path of files) {
    const target = join(copy, folder, path);
    const rewrite = (change) => writeFileSync(target, change(readFileSync(target, "utf8")));
    cpSync(join(root, folder, path), target);
    if (path === "package.json") rewrite(publishedManifest);
    if (path.endsWith(".md")) rewrite((text) => publishedPage(text, { folder, path, files }));
  }
}

/** Runs through a shell, because npm is a batch file on Windows. No argument needs quoting. */
function npmPack(cwd, flags = "") {
  const folders = FOLDERS.map((folder) => `./${folder}`).join(" ");
  const command = `npm pack ${folders} --json --ignore-scripts --loglevel error ${flags}`;
  return Object.values(JSON.parse(execSync(command, { cwd, encoding: "utf8" })));
}
