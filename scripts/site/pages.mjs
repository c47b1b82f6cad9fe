// Which pages the site has: the first page, the README, the manual, and all that their links lead to.
import { posix } from "node:path";

/**
 * The files that the site is made from. Paths are relative to the root, with forward slashes.
 * @typedef {object} Repository
 * @property {(path: string) => "file" | "folder" | undefined} kindOf
 * @property {(path: string) => string[]} list the names in a folder, sorted
 * @property {(path: string) => string} read
 *
 * @typedef {object} Page
 * @property {string} title
 * @property {string} text Markdown, whose links lead to pages of the site
 * @property {string[]} links the paths in the repository that it links to
 */

export const MANUAL_INDEX = "docs/README.md";
export const HOME = "scripts/site/home.md";

/** Matches escapes and code as well, so that a link inside of them is passed over. */
const LINK = /\\.|(`+)[\s\S]*?(?<!`)\1(?!`)|\]\(([^)\s]+)\)/g;
const IMAGE = /\.(?:png|jpe?g|gif|svg|webp)$/;
/** The source that users copy from. Highlighting the rest would double the time of a build. */
const FOR_USERS = /^(?:examples|proto)\/.*\.(?:ts|mjs|js|py|go|proto)$|\.ya?ml$/;

/**
 * The pages by their path in the repository, the images that they show, and their broken links.
 * @param {Repository} repository
 * @returns {{ pages: Map<string, Page>, images: Set<string>, problems: string[] }}
 */
export function collectPages(repository) {
  const reached = new Set([HOME, "README.md", MANUAL_INDEX]);
  const site = { pages: new Map(), images: new Set(), problems: [] };
  // The loop also visits the paths that it adds.
  for (const path of reached) {
    const kind = repository.kindOf(path);
    const markdown = (kind === "file" ? filePage : folderPage)(repository, path);
    const folder = kind === "file" ? posix.dirname(path) : path;
    const siteFolder = posix.dirname(sitePathOf(repository, path));
    const links = [];
    const body = markdown.replaceAll(LINK, (match, _ticks, link) => {
      if (link === undefined || /^(?:[a-z]+:|#)/.test(link)) return match;
      const [file, anchor] = link.split("#");
      const target = targetOf(repository, posix.join(folder, file));
      if (target === undefined) {
        site.problems.push(`${path} links to ${link}, which is not in the repository`);
        return match;
      }
      if (IMAGE.test(target)) site.images.add(target);
      else reached.add(target);
      links.push(target);
      const href = posix.relative(`/${siteFolder}`, `/${sitePathOf(repository, target)}`);
      return `](${href}${anchor === undefined ? "" : `#${anchor}`})`;
    });
    const text = `---\n${frontMatterOf(path, kind)}\n---\n\n${body}`;
    site.pages.set(path, { title: titleOf(markdown), text, links });
  }
  return site;
}

function frontMatterOf(path, kind) {
  if (path === HOME) return "search: false\nlayout: home";
  // The theme would end each page outside of the menu with a link to the menu's first page.
  if (kind !== "file" || !path.endsWith(".md")) return "search: false\nnext: false";
  return `search: ${path !== MANUAL_INDEX}`;
}

/**
 * Where the generator reads the page or the image of a path in the repository.
 * @param {Repository} repository
 * @param {string} path
 */
export function sitePathOf(repository, path) {
  if (IMAGE.test(path)) return path;
  if (path === HOME) return "index.md";
  if (path === "README.md") return "overview.md";
  // The generator and many web servers leave out names that begin with a dot.
  const visible = path.replaceAll(/(^|\/)\./g, "$1dot-");
  if (repository.kindOf(path) === "folder") return `${visible}/index.md`;
  return path.endsWith(".md")
    ? visible.replace(/(?<=^|\/)README\.md$/, "index.md")
    : `${visible}.md`;
}

/** The path whose page a link opens. As on GitHub, a folder shows its README. */
function targetOf(repository, linked) {
  const path = linked.replace(/\/$/, "");
  if (path.split("/")[0] === ".." || repository.kindOf(path) === undefined) return undefined;
  const readme = posix.join(path, "README.md");
  return repository.kindOf(readme) === "file" ? readme : path;
}

function titleOf(markdown) {
  return /^# (.+)$/m.exec(markdown)?.[1].replaceAll("`", "") ?? "";
}

function filePage(repository, path) {
  const text = repository.read(path);
  if (path.endsWith(".md")) return text;
  const longest = Math.max(2, ...(text.match(/`+/g) ?? []).map((ticks) => ticks.length));
  const fence = "`".repeat(longest + 1);
  const language = FOR_USERS.test(path)
    ? posix.extname(path).slice(1).replace("mjs", "js")
    : "text";
  return `# \`${path}\`\n\n${fence}${language}\n${text.trimEnd()}\n${fence}\n`;
}

/** Lists a folder, with links to its Markdown pages and to the source that users copy from. */
function folderPage(repository, folder) {
  const lines = repository.list(folder).map((name) => {
    const path = `${folder}/${name}`;
    if (name.endsWith(".md")) return `- [${titleOf(repository.read(path))}](${name})`;
    const isFolder = repository.kindOf(path) === "folder";
    const label = `\`${name}${isFolder ? "/" : ""}\``;
    const hasPage = isFolder
      ? targetOf(repository, path) !== path || /^(?:examples|proto)\//.test(path)
      : FOR_USERS.test(path);
    return hasPage ? `- [${label}](${name})` : `- ${label}`;
  });
  return `# \`${folder}/\`\n\nThis folder of the repository contains:\n\n${lines.join("\n")}\n`;
}
