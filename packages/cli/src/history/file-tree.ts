import { assert } from "@stratalog/base";
import { contentOf, type FileEvent } from "./file-event.ts";

/** Mode and blob of each file by path. */
export type FileTree = ReadonlyMap<string, { readonly mode: string; readonly blob: string }>;

/** The tree after the first `endSeq` events of a history. */
export class FileTreeFold {
  /** Exclusive: later events are ignored. */
  readonly endSeq: number;
  readonly #tree = new Map<string, { readonly mode: string; readonly blob: string }>();
  #eventCount = 0;

  constructor(endSeq: number) {
    assert(Number.isSafeInteger(endSeq) && endSeq >= 0, () => `fold up to event ${endSeq}`);
    this.endSeq = endSeq;
  }

  get tree(): FileTree {
    return this.#tree;
  }

  /** Number of applied events. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /** Events of one path must arrive in order; paths may be interleaved in any way. */
  apply(event: FileEvent): void {
    if (event.seq >= this.endSeq) return;
    this.#eventCount += 1;
    if (event.type === "FileDeleted") this.#tree.delete(event.path);
    else this.#tree.set(event.path, contentOf(event));
  }
}

/**
 * The tree as text: one line of `mode`, `blob` and `path` with tabs between, sorted by the path's
 * bytes as git does.
 */
export function formatTree(tree: FileTree): string {
  return [...tree]
    .map(([path, { mode, blob }]) => ({
      bytes: Buffer.from(path),
      line: `${mode}\t${blob}\t${path}`,
    }))
    .toSorted((a, b) => Buffer.compare(a.bytes, b.bytes))
    .map(({ line }) => `${line}\n`)
    .join("");
}

/**
 * The lines that only one of two trees in text form has, `-` expected and `+` actual; the first
 * ten.
 */
export function treeDifferences(expected: string, actual: string): string[] {
  if (expected === actual) return [];
  const left = new Set(expected.split("\n"));
  const right = new Set(actual.split("\n"));
  const missing = [...left.difference(right)].map((line) => `- ${line}`);
  const extra = [...right.difference(left)].map((line) => `+ ${line}`);
  const all = [...missing, ...extra];
  return all.length === 0 ? ["the same lines in another order"] : all.slice(0, 10);
}
