// Reads lists, maps and options of the file.
import { type Measure, measureOf, nearestName, parseAmount, unitAdvice } from "@stratalog/base";
import { optionDeclarations } from "@stratalog/client/internal";
import type { NamedEntry } from "./cluster-file.ts";
import { type FileNode, type Given, isBlankNode, isNull, shownNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";

export type SdkOptions = typeof optionDeclarations.schedule;
export type MapFields = ReadonlyMap<string, Given<FileNode>>;

/** The keys that one kind of map may have. */
export interface Form {
  /** Its name in messages, such as "a topic". */
  readonly what: string;
  readonly keys: readonly string[];
  /** Advice for particular wrong keys. */
  readonly advice?: Readonly<Record<string, string>>;
  /** The SDK's advice for the names that other systems use. */
  readonly mistakes?: SdkOptions["mistakes"];
}

/** These say how a call is made, and not what the cluster has. */
const CALL_ADVICE: Readonly<Record<string, string>> = {
  ifNotExists: "leave it out, because only what is missing is created",
  dryRun: "pass --dry-run on the command line",
  validateOnly: "pass --dry-run on the command line",
};

/** The options of an SDK call that a file can have. */
export function optionsOf({ rules }: SdkOptions): readonly string[] {
  return Object.keys(rules).filter((name) => !Object.hasOwn(CALL_ADVICE, name));
}

/** The known fields of a map; undefined if the node is no map. */
export function readFields(node: FileNode, form: Form, problems: Problems): MapFields | undefined {
  if (node.type !== "map") {
    return problems.add(node.line, `${form.what} must be a map with ${form.keys.join(", ")}`);
  }
  const known = new Map(node.fields);
  for (const [key, { line }] of node.fields) {
    if (form.keys.includes(key)) continue;
    known.delete(key);
    // As in Compose files, such a key holds anchors or another tool's data.
    if (key.startsWith("x-")) continue;
    // In `{ password:secret }` the missing space makes the secret a part of the key.
    const [name = ""] = key.split(/[:=]/);
    const advice =
      name !== key && form.keys.includes(name)
        ? `write "${name}: ", with a colon and a space`
        : adviceFor(name, form);
    const shown = JSON.stringify(
      name === key ? key.slice(0, 50) : `${key.slice(0, name.length + 1)}...`,
    );
    problems.add(line, `${form.what} has no option ${shown}: ${advice}`);
  }
  return known;
}

function adviceFor(key: string, { keys, advice, mistakes = {} }: Form): string {
  const own = new Map(Object.entries({ ...CALL_ADVICE, ...advice })).get(key);
  if (own !== undefined) return own;
  const ofSdk = optionDeclarations.adviceForName(key, keys, mistakes);
  const meant = /^write "([^"]+)"$/.exec(ofSdk ?? "")?.[1] ?? nearestName(key, keys);
  if (meant !== undefined && keys.includes(meant)) return `did you mean "${meant}"?`;
  return ofSdk ?? `its options are ${keys.join(", ")}`;
}

/** The items of a list. A key with nothing after it has none. */
export function readList(fields: MapFields, key: string, problems: Problems): readonly FileNode[] {
  const field = fields.get(key);
  if (field === undefined || isBlankNode(field.value)) return [];
  if (field.value.type === "list") return field.value.items;
  problems.add(field.line, `${key} must be a list: start each entry with "- "`);
  return [];
}

/** A scalar as it was written, so that a name such as 007 or true stays what it is. */
export function readText(
  fields: MapFields,
  key: string,
  problems: Problems,
): Given<string> | undefined {
  const field = fields.get(key);
  if (field === undefined) return undefined;
  const { value: node, line } = field;
  if (node.type === "scalar" && node.text !== "" && !isNull(node))
    return { value: node.text, line };
  return problems.add(line, `${key} is ${shownNode(node)}; it must be a string`);
}

/** The entries of a list of maps, each of which has a different name under the first of its keys. */
export function readEntries(
  nodes: readonly FileNode[],
  form: Form,
  problems: Problems,
): readonly (NamedEntry & { readonly fields: MapFields })[] {
  const [nameKey = "name"] = form.keys;
  const lines = new Map<string, number>();
  return nodes.flatMap((node) => {
    const { line } = node;
    const before = problems.count;
    const fields = readFields(node, form, problems);
    const name = fields && readText(fields, nameKey, problems)?.value;
    if (fields === undefined || name === undefined) {
      // A misspelt key has been reported already.
      if (problems.count === before) problems.add(line, `${form.what} needs a ${nameKey}`);
      return [];
    }
    const first = lines.get(name);
    if (first !== undefined) {
      return problems.add(line, `${name} is listed twice; it is also on line ${first}`) ?? [];
    }
    lines.set(name, line);
    return [{ name, line, fields }];
  });
}

/** The values of the fields that the SDK declares, checked by its rules. */
export function readOptions(
  fields: MapFields,
  { rules }: SdkOptions,
  problems: Problems,
  takesNull: (name: string) => boolean = () => false,
): Map<string, Given<unknown>> {
  const options = new Map<string, Given<unknown>>();
  for (const [name, { value: node, line }] of fields) {
    const rule = rules[name];
    if (rule === undefined) continue;
    const before = problems.count;
    const value = takesNull(name) && isNull(node) ? null : valueOf(name, node, rule, problems);
    if (problems.count > before) continue;
    if (value !== undefined && (value !== null || takesNull(name))) {
      options.set(name, { value, line });
    } else {
      const allowed = `${rule.kind.allowed}${takesNull(name) ? ", or null" : ""}`;
      const units = node.type === "scalar" ? unitAdvice(measureOfOption(name), node.text) : "";
      problems.add(line, `${name} is ${shownNode(node)}; it must be ${allowed}${units}`);
    }
  }
  return options;
}

/** The limits of a quota have no unit in their names. */
function measureOfOption(name: string): Measure | undefined {
  return name === "produce" || name === "fetch" ? "rate" : measureOf(name);
}

/** Undefined if the rule does not take the node. */
function valueOf(
  name: string,
  node: FileNode,
  { kind, parts }: SdkOptions["rules"][string],
  problems: Problems,
): unknown {
  if (node.type === "scalar") {
    if (node.value === null || node.text === "" || node.value instanceof Uint8Array)
      return undefined;
    const amount = parseAmount(measureOfOption(name), node.text);
    const forms = [amount, node.value, node.text, kind.convert?.(node.value)];
    return forms.find((form) => form === null || (form !== undefined && kind.accepts(form)));
  }
  if (parts === undefined) return undefined;
  const form = { what: name, keys: optionsOf(parts), mistakes: parts.mistakes };
  const fields = readFields(node, form, problems);
  if (fields === undefined) return undefined;
  for (const [part, { isRequired }] of Object.entries(parts.rules)) {
    if (isRequired === true && !fields.has(part)) problems.add(node.line, `${name} needs ${part}`);
  }
  return withoutLines(readOptions(fields, parts, problems));
}

/** Options without their lines, as the SDK takes them. */
export function withoutLines(options: Iterable<readonly [string, Given<unknown>]>): object {
  return Object.fromEntries([...options].map(([name, { value }]) => [name, value]));
}

/** The fields whose keys pass a test. */
export function fieldsWhere(fields: MapFields, isWanted: (key: string) => boolean): MapFields {
  return new Map([...fields].filter(([key]) => isWanted(key)));
}
