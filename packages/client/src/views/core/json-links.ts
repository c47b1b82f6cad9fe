// JSON loses -0, and that two fields refer to one object. A view's snapshot keeps both as links after
// the JSON of a state. Each number is a line of binary digits, written as spaces and tabs, so that
// the bytes are still the same JSON to a snapshot store.
import { decodeUtf8, encodeUtf8 } from "@stratalog/base";

/**
 * From the number of a value to that of the object which it repeats, or to 0 for -0. Values count
 * from 1 in the order of the JSON, without the contents of repeated objects.
 */
export type JsonLinks = Map<number, number>;

/** Appends links to JSON that has no line breaks. */
export function withLinks(json: Uint8Array, links: JsonLinks): Uint8Array {
  const lines = [...links].flat().map((number) => `\n${number.toString(2)}`);
  return encodeUtf8(decodeUtf8(json) + lines.join("").replaceAll("0", " ").replaceAll("1", "\t"));
}

/** Whether a state has links. JSON that a store has indented has no line of only white space. */
export function hasLinks(bytes: Uint8Array): boolean {
  return /\n[ \t]+\n/.test(decodeUtf8(bytes));
}

/** Applies the links in `bytes` to the value that was parsed from them. */
export function relinked<Value>(parsed: Value, bytes: Uint8Array): Value {
  const lines = decodeUtf8(bytes).split("\n");
  const numberAt = (at: number): number =>
    Number(`0b${lines[at]?.replaceAll(" ", "0").replaceAll("\t", "1")}`);
  const links: JsonLinks = new Map();
  for (let at = 1; at < lines.length; at += 2) links.set(numberAt(at), numberAt(at + 1));
  const values: unknown[] = [-0];
  const visit = (value: unknown): unknown => {
    const target = links.get(values.push(value) - 1);
    if (target !== undefined) return values[target];
    if (typeof value !== "object" || value === null) return value;
    for (const [key, field] of Object.entries(value)) Reflect.set(value, key, visit(field));
    return value;
  };
  return links.size === 0 ? parsed : (visit(parsed) as Value);
}
