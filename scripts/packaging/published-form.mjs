// How the files in an archive differ from those in the repository.
import { posix } from "node:path";

/**
 * A manifest without what works only in a clone: its scripts, and the entries and export conditions
 * that lead to `src` and `dist`.
 * @param {string} text
 */
export function publishedManifest(text) {
  const { scripts: _scripts, ...manifest } = JSON.parse(text);
  const exported = JSON.stringify(manifest.exports, (key, value) =>
    key.startsWith("@stratalog/") || value.default?.startsWith("./dist/") ? undefined : value,
  );
  return `${JSON.stringify({ ...manifest, exports: JSON.parse(exported) }, undefined, 2)}\n`;
}

/** Code is matched too, so that what looks like a link inside of it is passed over. */
const CODE_OR_LINK = /```[\s\S]*?```|`[^`]*`|\[([^[\]]+)\]\(([^)\s]+)\)/g;
const PATHS_NOTE = "The paths in parentheses on this page are files in Stratalog's repository.";

/**
 * A Markdown page whose links to files outside the archive have become paths in the repository.
 * The repository has no public address that they could lead to.
 * @param {string} text
 * @param {{ folder: string, path: string, files: string[] }} place the package's folder in the
 *   repository and, relative to that, the page and all files of the archive
 */
export function publishedPage(text, { folder, path, files }) {
  const page = text.replaceAll(CODE_OR_LINK, (whole, label, link) => {
    if (link === undefined || /^(?:#|[a-z]+:)/.test(link)) return whole;
    const [file] = link.split("#");
    const target = posix.join(posix.dirname(path), file);
    const isPacked = files.some((name) => `${name}/`.startsWith(posix.join(target, "/")));
    return isPacked ? whole : `${label} (\`${posix.join(folder, target)}\`)`;
  });
  return page === text ? text : `${page}\n${PATHS_NOTE}\n`;
}
