import { decodeTextFile } from "@stratalog/base";
import {
  type Alias,
  CST,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  parseDocument,
  type Scalar,
  visit,
  type YAMLError,
  type YAMLMap,
} from "yaml";
import type { FileNode, Given } from "../core/file-node.ts";
import type { Problems } from "../core/problems.ts";
import { isFileKey } from "../core/read-cluster-file.ts";

/** Aliases can contain themselves, or multiply a short file's values. */
const DEPTH_MAX = 50;
const ALIASED_NODES_MAX = 1_000_000;
/** The parser needs hundreds of times a text's size, so a longer one must look right at its start. */
const UNCHECKED_LENGTH_MAX = 256 * 1024;
const MERGE_KEY = "<<";
const STRING_OR_COMMENT = /"[^"\\]*(?:\\.[^"\\]*)*"?|\/\/.*|\/\*[^]*?(?:\*\/|$)/g;
const QUOTE_STAR = 'a value that starts with * needs quotes, as in "*"';

/** Parses YAML or JSON into values that know their lines. Undefined after a syntax error. */
export function parseYaml(bytes: Uint8Array, problems: Problems): FileNode | undefined {
  const text = decodeTextFile(bytes).replaceAll(/\r\n?/g, "\n");
  // A failed `strata export > FILE` leaves such a file, and applying it must not look like success.
  if (text.trim() === "") return problems.add(1, "the file is empty");
  if (text.includes("\0")) return problems.add(1, "the file has zero bytes: save it as UTF-8");
  const commentLine = lineOfJsonComment(text);
  if (commentLine !== undefined) {
    return problems.add(commentLine, "JSON has no comments: remove this one, or start it with #");
  }
  if (text.length > UNCHECKED_LENGTH_MAX && !startsLikeClusterFile(text)) {
    const advice = "to send records, use `strata produce`";
    return problems.add(1, `a cluster file starts with a key such as "topics"; ${advice}`);
  }
  const lines = new LineCounter();
  // Pretty errors would quote the file, which may be one with a secret that was given by mistake.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, schema: "core" });
  // Later errors mostly follow from the first.
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) {
    return problems.add(lines.linePos(error.pos[0]).line, explain(error, text));
  }
  const before = problems.count;
  const targets = aliasTargets(document);
  const root = new TreeBuilder({ targets, text, lines, problems }).build(document.contents, 1, 0);
  return problems.count === before ? root : undefined;
}

/** The first comment of a text that is JSON apart from its comments. YAML takes those for values. */
function lineOfJsonComment(text: string): number | undefined {
  if (!/^\s*[{/]/.test(text)) return undefined;
  let start: number | undefined;
  const json = text.replaceAll(STRING_OR_COMMENT, (token, at: number) => {
    if (token.startsWith('"')) return token;
    start ??= at;
    return "";
  });
  if (start === undefined) return undefined;
  try {
    JSON.parse(json);
  } catch {
    return undefined;
  }
  return text.slice(0, start).split("\n").length;
}

function startsLikeClusterFile(text: string): boolean {
  let isPlain = false;
  for (const token of new Lexer().lex(text)) {
    const type = CST.tokenType(token);
    if (isPlain) return token === MERGE_KEY || isFileKey(token);
    if (type?.endsWith("quoted-scalar") === true) return isFileKey(token.slice(1, -1));
    if (type === "flow-seq-start" || type === "seq-item-ind") return false;
    isPlain = type === "scalar";
  }
  return true;
}

/** Resolves all aliases in one pass. The library would search the whole document for each. */
function aliasTargets(document: Document): Source["targets"] {
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node | undefined>();
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source));
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
  });
  return targets;
}

function explain({ code, message, pos: [start] }: YAMLError, text: string): string {
  if (code === "MULTIPLE_DOCS") return 'the file must have one YAML document: remove the "---"';
  if (code === "DUPLICATE_KEY") return "this key is given twice";
  const line = text.slice(text.lastIndexOf("\n", start) + 1).split("\n", 1)[0];
  if (line?.includes("\u00A0"))
    return "invalid YAML: replace this line's no-break space with a space";
  return text[start] === "*" ? QUOTE_STAR : `invalid YAML: ${message}`;
}

interface Source {
  readonly targets: ReadonlyMap<Alias, Node | undefined>;
  readonly text: string;
  readonly lines: LineCounter;
  readonly problems: Problems;
}

class TreeBuilder {
  readonly #source: Source;
  #nodesLeft: number;

  constructor(source: Source) {
    this.#source = source;
    this.#nodesLeft = source.text.length + ALIASED_NODES_MAX;
  }

  /** A value that is absent from the text is on `ownerLine`. */
  build(node: unknown, ownerLine: number, depth: number): FileNode {
    const { targets, problems } = this.#source;
    const line = this.#lineOf(node) ?? ownerLine;
    const blank = { type: "scalar", line, value: null, text: "" } as const;
    if (this.#nodesLeft < 0) return blank;
    if (depth > DEPTH_MAX || --this.#nodesLeft < 0) {
      this.#nodesLeft = -1;
      return problems.add(line, "the values are nested or repeated too often") ?? blank;
    }
    if (isAlias(node)) {
      const target = targets.get(node);
      if (target !== undefined) return this.build(target, line, depth + 1);
      return problems.add(line, `there is no such anchor; ${QUOTE_STAR}`) ?? blank;
    }
    if (isSeq(node)) {
      return {
        type: "list",
        line,
        items: node.items.map((each) => this.build(each, line, depth + 1)),
      };
    }
    if (isMap(node)) return { type: "map", line, fields: this.#fieldsOf(node, line, depth) };
    return isScalar(node) ? this.#scalarOf(node, line) : blank;
  }

  #scalarOf({ value, source = "", range }: Scalar, line: number): FileNode {
    if (this.#source.text.slice(range?.[0], range?.[1]).includes("\uFFFD")) {
      this.#source.problems.add(line, "this line is not UTF-8: save the file as UTF-8");
    }
    const isPlain = typeof value === "number" || typeof value === "boolean" || value === null;
    const known = isPlain || value instanceof Uint8Array ? value : source;
    return { type: "scalar", line, value: known, text: source };
  }

  #fieldsOf(map: YAMLMap, mapLine: number, depth: number): Map<string, Given<FileNode>> {
    const { problems } = this.#source;
    const own = new Map<string, Given<FileNode>>();
    const merged: FileNode[] = [];
    for (const pair of map.items) {
      const key = this.build(pair.key, mapLine, depth + 1);
      const { line } = key;
      const value = this.build(pair.value, line, depth + 1);
      if (key.type !== "scalar") problems.add(line, "a key must be a string");
      else if (key.text === MERGE_KEY && isScalar(pair.key) && pair.key.type === "PLAIN") {
        merged.push(...(value.type === "list" ? value.items : [value]));
      } else own.set(key.text, { value, line });
    }
    for (const other of merged) {
      if (other.type !== "map") problems.add(other.line, `${MERGE_KEY} takes a map`);
      else for (const [key, field] of other.fields) own.getOrInsert(key, field);
    }
    return own;
  }

  #lineOf(node: unknown): number | undefined {
    const start = isNode(node) ? node.range?.[0] : undefined;
    return start === undefined ? undefined : this.#source.lines.linePos(start).line;
  }
}
