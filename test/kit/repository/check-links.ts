import { posix } from "node:path";
import type { SourceTree, TextFile, Violation } from "./source-tree.ts";

const LINK = /\]\(([^)\s]+)\)/g;
const URL_SCHEME = /^[a-z]+:/;

/**
 * Relative links in Markdown lead to a file or folder, and their anchors to a heading. `exists`
 * answers for paths that the tree lacks: folders, and files that are no text.
 */
export function checkLinks(
  tree: SourceTree,
  exists: (path: string) => boolean,
): readonly Violation[] {
  const pages = tree.files.filter(({ path }) => path.endsWith(".md"));
  const anchors = new Map(pages.map((page) => [page.path, anchorsOf(page)]));
  const problemOf = (from: string, link: string): string | undefined => {
    if (URL_SCHEME.test(link)) return undefined;
    const [file = "", anchor] = link.split("#");
    const path = file === "" ? from : posix.join(posix.dirname(from), file);
    const known = anchors.get(path) ?? anchors.get(posix.join(path, "README.md"));
    if (known === undefined) return exists(path) ? undefined : `${link}: no such file`;
    return anchor === undefined || known.has(anchor) ? undefined : `${link}: no such heading`;
  };
  return pages.flatMap((page) =>
    proseLines(page).flatMap((text, at) =>
      [...text.replaceAll(/`[^`]*`/g, "").matchAll(LINK)].flatMap(([, link = ""]) => {
        const problem = problemOf(page.path, link);
        return problem === undefined ? [] : [{ path: page.path, line: at + 1, problem }];
      }),
    ),
  );
}

/** The anchors that GitHub gives the headings of a page. */
export function anchorsOf(page: TextFile): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const line of proseLines(page)) {
    const heading = /^(?:- )?#+ (.+)$/.exec(line)?.[1]?.replaceAll(LINK, "");
    if (heading === undefined) continue;
    const first = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    let anchor = first;
    for (let repeat = 1; anchors.has(anchor); repeat++) anchor = `${first}-${repeat}`;
    anchors.add(anchor);
  }
  return anchors;
}

/** The lines of a page, with those of its code blocks empty. */
function proseLines({ text }: TextFile): readonly string[] {
  return text.replaceAll(/```[\s\S]*?```/g, (block) => block.replaceAll(/[^\n]/g, "")).split("\n");
}
