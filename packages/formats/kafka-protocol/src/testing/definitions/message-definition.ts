import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Versions, both ends included. */
export interface VersionRange {
  readonly first: number;
  readonly last: number;
}

/** One field in Kafka's definition of a message. */
export interface DefinedField {
  /** In camel case, as in our tables. */
  readonly name: string;
  /** Without the mark of an array. */
  readonly type: string;
  readonly isArray: boolean;
  readonly versions: VersionRange;
  readonly nullable: VersionRange;
  readonly tagged: VersionRange;
  readonly tag: number;
  readonly fallback: unknown;
  /** Of a struct; undefined: the type is a primitive one. */
  readonly fields: readonly DefinedField[] | undefined;
  /** Whether the length stays a long one in flexible versions. */
  readonly isRigid: boolean;
}

/** Kafka's definition of a request, a response or a header. */
export interface MessageDefinition {
  readonly apiKey: number;
  readonly valid: VersionRange;
  readonly flexible: VersionRange;
  readonly fields: readonly DefinedField[];
}

interface FieldSource {
  readonly name: string;
  readonly type: string;
  readonly versions: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly flexibleVersions?: string;
  readonly tag?: number;
  readonly default?: string | number | boolean;
  readonly fields?: readonly FieldSource[];
}

interface DefinitionSource {
  readonly apiKey?: number;
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly fields: readonly FieldSource[];
  readonly commonStructs?: readonly FieldSource[];
}

const NO_VERSION: VersionRange = { first: 0, last: -1 };

/** Reads `name`.json, which has comments on lines of their own. */
export function readDefinition(folder: string, name: string): MessageDefinition {
  const text = readFileSync(join(folder, `${name}.json`), "utf8").replaceAll(/^\s*\/\/.*$/gm, "");
  // The files are checked by Kafka's build.
  const source = JSON.parse(text) as DefinitionSource;
  const structs = new Map(source.commonStructs?.map(({ name, fields = [] }) => [name, fields]));
  return {
    apiKey: source.apiKey ?? -1,
    valid: rangeOf(source.validVersions),
    flexible: rangeOf(source.flexibleVersions),
    fields: source.fields.map((field) => fieldOf(field, structs)),
  };
}

export function isWithin({ first, last }: VersionRange, version: number): boolean {
  return version >= first && version <= last;
}

function fieldOf(
  source: FieldSource,
  structs: ReadonlyMap<string, readonly FieldSource[]>,
): DefinedField {
  const isArray = source.type.startsWith("[]");
  const type = source.type.replace("[]", "");
  const fields = (source.fields ?? structs.get(type))?.map((field) => fieldOf(field, structs));
  return {
    name: source.name.charAt(0).toLowerCase() + source.name.slice(1),
    type,
    isArray,
    versions: rangeOf(source.versions),
    nullable: rangeOf(source.nullableVersions),
    tagged: rangeOf(source.taggedVersions),
    tag: source.tag ?? -1,
    fallback: fallbackOf({ type, isArray, fields, text: source.default?.toString() }),
    fields,
    isRigid: source.flexibleVersions === "none",
  };
}

/** "none", "3", "3+" or "3-7". */
function rangeOf(text = "none"): VersionRange {
  if (text === "none") return NO_VERSION;
  const [first, last] = text.split("-");
  if (text.endsWith("+")) return { first: Number.parseInt(text), last: Number.POSITIVE_INFINITY };
  return { first: Number(first), last: Number(last ?? first) };
}

function fallbackOf({
  type,
  isArray,
  fields,
  text,
}: Pick<DefinedField, "type" | "isArray" | "fields"> & {
  readonly text: string | undefined;
}): unknown {
  if (text === "null") return null;
  if (isArray) return [];
  if (fields !== undefined) return {};
  if (type === "string") return text ?? "";
  if (type === "bytes" || type === "records") return Buffer.alloc(0);
  if (type === "uuid") return "00000000-0000-0000-0000-000000000000";
  if (type === "bool") return text?.toLowerCase() === "true";
  return Number(text ?? 0);
}
