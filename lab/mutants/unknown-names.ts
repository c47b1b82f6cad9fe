import { parseAst } from "rolldown/parseAst";
import type { Mutant } from "./mutant.ts";

/** The names in some code. A property is written as `.name`, and a private one as `#name`. */
interface Names {
  readonly mentioned: Set<string>;
  readonly declared: Set<string>;
}

interface SyntaxNode {
  readonly type?: string;
  readonly start?: number;
  readonly end?: number;
  readonly name?: string;
  readonly computed?: boolean;
}

const BUILT_IN_CLASSES = [Object, Function, Array, String, Number, Map, Set, Promise, TextEncoder];
const BUILT_IN_MEMBERS = [Math, JSON, Object.getPrototypeOf(Uint8Array.prototype)]
  .concat(BUILT_IN_CLASSES.flatMap((each) => [each, each.prototype]))
  .flatMap((owner) => Object.getOwnPropertyNames(owner));
const BUILT_IN = new Set([
  ...Object.getOwnPropertyNames(globalThis),
  ...BUILT_IN_MEMBERS.map((name) => `.${name}`),
]);

/** The fields of a syntax node that hold a property's name, and those that declare variables. */
const PROPERTY_FIELDS = new Set(["property", "key"]);
const DECLARING_FIELDS = new Set(["id", "params", "param"]);

/** The names between two positions of a source text. Throws if the text does not parse. */
export function namesIn(source: string, from = 0, to = source.length): Names {
  const names: Names = { mentioned: new Set(), declared: new Set() };
  function visit(node: SyntaxNode, isProperty: boolean, isDeclaration: boolean): void {
    const { type, name, start = from, end = to } = node;
    if (end < from || start > to) return;
    if (type === "PrivateIdentifier") names.mentioned.add(`#${name}`);
    if (type === "Identifier" && name !== undefined) {
      names.mentioned.add(isProperty ? `.${name}` : name);
      if (isDeclaration && !isProperty) names.declared.add(name);
    }
    for (const [field, child] of Object.entries(node)) {
      if (typeof child !== "object" || child === null) continue;
      // The right side of a pattern is a default value, which declares nothing.
      const declares = DECLARING_FIELDS.has(field) || (isDeclaration && field !== "right");
      visit(child, PROPERTY_FIELDS.has(field) && node.computed !== true, declares);
    }
  }
  visit(parseAst(source, { lang: "ts" }), false, false);
  return names;
}

const namesBySource = new Map<string, Names>();

/**
 * The names in a mutant's `replace` that are not in the original file, not declared by `replace`
 * and not built into JavaScript. Throws if the mutated file does not parse.
 */
export function unknownNames({ find, replace }: Mutant, source: string): string[] {
  const start = source.indexOf(find);
  if (start === -1) return [];
  const mutated = source.slice(0, start) + replace + source.slice(start + find.length);
  const { mentioned, declared } = namesIn(mutated, start, start + replace.length);
  const original = namesBySource.get(source) ?? namesIn(source);
  namesBySource.set(source, original);
  return [...mentioned].filter(
    (name) => !original.mentioned.has(name) && !declared.has(name) && !BUILT_IN.has(name),
  );
}
