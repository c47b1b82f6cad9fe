// Reads from packages/README.md where each feature and each shared part has its source and its
// system tests. People and `npm run check` use the same tables, so the two cannot disagree.
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { packageFolders } from "../packages.mjs";
import { root } from "../tools.mjs";

const SECTION = /^### Where each feature lives$[^]*?^## /m;

/**
 * @typedef {object} Feature
 * @property {string} name
 * @property {string[]} sources files and folders from the repository's root, which may contain `*`
 * @property {string[]} tests files and folders from the repository's root
 */

/**
 * @param {string} [page] the text of packages/README.md
 * @returns {Feature[]}
 */
export function readFeatures(page = readFileSync(join(root, "packages/README.md"), "utf8")) {
  const folders = new Map(packageFolders().map((folder) => [posix.basename(folder), folder]));
  const tables = SECTION.exec(page)?.[0].match(/(?:^\|.*\r?\n)+/gm) ?? [];
  return tables.flatMap((table) => {
    const [headings, , ...rows] = table.trim().split("\n").map(cellsOf);
    return rows.map((cells) => ({
      name: cells[0].replaceAll("`", ""),
      sources: cells
        .slice(1, -1)
        .flatMap((cell, index) => placesIn(cell, headings[index + 1]))
        .map(([name, path]) => posix.join(folders.get(name) ?? name, "src", path)),
      tests: [...cells.at(-1).matchAll(/\]\(\.\.\/(.+?)\)/g)].map(([, path]) => path),
    }));
  });
}

/**
 * Matches a file that is one of the places, or lies in one.
 * @param {string[]} places a feature's sources or tests
 */
export function patternOf(places) {
  const choices = places.map((place) => place.replaceAll(".", "\\.").replaceAll("*", "[^/]*"));
  return new RegExp(`^(?:${choices.join("|")})(?:/|$)`);
}

function cellsOf(row) {
  return row
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());
}

/** The places of a cell, each as the name of a package and a path in its `src`. */
function placesIn(cell, heading) {
  return cell.split(";").flatMap((part) => {
    const words = codeIn(`${heading} ${part}`).flatMap(expandBraces);
    const hasPaths = heading.startsWith("`") || part.includes("`:");
    const [name, ...paths] = words;
    return hasPaths ? paths.map((path) => [name, path]) : words.map((whole) => [whole, ""]);
  });
}

function codeIn(text) {
  return [...text.matchAll(/`(.+?)`/g)].map(([, code]) => code);
}

function expandBraces(path) {
  const [braces, choices] = /\{(.+?)\}/.exec(path) ?? [];
  if (braces === undefined) return [path];
  return choices.split(",").map((choice) => path.replace(braces, choice));
}
