// Writes the pages of the repository into the ignored folder that the generator reads.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../tools.mjs";
import { menuOf } from "./menu.mjs";
import { collectPages, sitePathOf } from "./pages.mjs";

export const SITE_FOLDER = join(root, "scripts", "site");
export const INPUT_FOLDER = join(SITE_FOLDER, "dist", "pages");
export const OUTPUT_FOLDER = join(SITE_FOLDER, "dist", "html");
export const MENU_FILE = join(INPUT_FOLDER, "menu.json");

/** The files that are served as they are, by their name on the site. */
const PUBLIC_FILES = {
  "icon.svg": "packages/tools/console/src/static/icon.svg",
  "mermaid.js": "scripts/site/node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js",
};
const NOT_SOURCE = /^(?:\..*|node_modules|dist|__pycache__)$/;

/** @type {import("./pages.mjs").Repository} */
export const workingTree = {
  kindOf(path) {
    if (!existsSync(join(root, path))) return undefined;
    return statSync(join(root, path)).isDirectory() ? "folder" : "file";
  },
  list: (path) =>
    readdirSync(join(root, path))
      .filter((name) => !NOT_SOURCE.test(name))
      .toSorted(),
  read: (path) => readFileSync(join(root, path), "utf8"),
};

/** Writes only what has changed, because the server reloads the page of each written file. */
export function writeGeneratorInput() {
  const { pages, images, problems } = collectPages(workingTree);
  const menu = JSON.stringify(menuOf(workingTree, pages));
  const files = new Map([[MENU_FILE, Buffer.from(menu)]]);
  const add = (path, bytes) => files.set(join(INPUT_FOLDER, path), bytes);
  for (const [path, { text }] of pages) add(sitePathOf(workingTree, path), Buffer.from(text));
  for (const path of images) add(path, readFileSync(join(root, path)));
  for (const [name, path] of Object.entries(PUBLIC_FILES)) {
    add(`public/${name}`, readFileSync(join(root, path)));
  }
  for (const [path, bytes] of files) {
    if (existsSync(path) && readFileSync(path).equals(bytes)) continue;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
  }
  for (const name of readdirSync(INPUT_FOLDER, { recursive: true })) {
    const path = join(INPUT_FOLDER, name);
    if (!files.has(path) && statSync(path).isFile()) rmSync(path);
  }
  const sources = [...pages.keys(), ...images].filter((path) => existsSync(join(root, path)));
  return { sources, menu, problems };
}
