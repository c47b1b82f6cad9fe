import {
  type SourceTree,
  type TextFile,
  typescriptFiles,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** Words that hide who does what. A comment names the component, and what it does. */
const VAGUE_WORDS = /\b(?:whoever|whomever|nobody|somebody|anew|told|hearers?|news|beats?)\b/i;

interface Comment {
  readonly line: number;
  /** Its lines, without the marks that make them a comment. */
  readonly text: readonly string[];
}

/** Comments say who does what. */
export function checkComments(tree: SourceTree): readonly Violation[] {
  return typescriptFiles(tree)
    .filter(({ path }) => !path.startsWith("test/repository/tidy/"))
    .flatMap((file) => commentsOf(file).flatMap((comment) => checkComment(file.path, comment)));
}

function checkComment(path: string, { line, text }: Comment): readonly Violation[] {
  return text.flatMap((words, index) => {
    const vague = VAGUE_WORDS.exec(words)?.[0];
    if (vague === undefined) return [];
    return [{ path, line: line + index, problem: `"${vague}" in a comment: name the component` }];
  });
}

function commentsOf({ text }: TextFile): readonly Comment[] {
  const found: Comment[] = [];
  for (const match of text.matchAll(/\/\*\*?([\s\S]*?)\*\/|(?:^[ \t]*\/\/[^\n]*\n?)+/gm)) {
    const line = text.slice(0, match.index).split("\n").length;
    const lines = (match[1] ?? match[0]).split("\n");
    found.push({ line, text: lines.map((one) => one.replace(/^\s*(?:\*|\/\/)? ?/, "").trimEnd()) });
  }
  return found;
}
