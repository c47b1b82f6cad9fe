/** A value of the file, with the line on which it starts. */
export type FileNode = ScalarNode | ListNode | MapNode;

export interface ScalarNode {
  readonly type: "scalar";
  readonly line: number;
  readonly value: string | number | boolean | null | Uint8Array;
  /** The scalar as it was written, without quotes: "007" where the value is 7. */
  readonly text: string;
}

export interface ListNode {
  readonly type: "list";
  readonly line: number;
  readonly items: readonly FileNode[];
}

export interface MapNode {
  readonly type: "map";
  readonly line: number;
  readonly fields: ReadonlyMap<string, Given<FileNode>>;
}

/** Something that the file says, with the line of its key. */
export interface Given<Value> {
  readonly value: Value;
  readonly line: number;
}

/** Whether a key has nothing after its colon. That may be a slip, so it does not mean `null`. */
export function isBlankNode(node: FileNode): boolean {
  return node.type === "scalar" && node.value === null && node.text === "";
}

/** Whether the file says `null` or `~`. */
export function isNull(node: FileNode): boolean {
  return node.type === "scalar" && node.value === null && node.text !== "";
}

/** A node as messages show it. */
export function shownNode(node: FileNode): string {
  if (node.type !== "scalar") return `a ${node.type}`;
  if (isBlankNode(node)) return "empty";
  const text = node.text.slice(0, 50);
  return typeof node.value === "string" ? JSON.stringify(text) : text;
}
