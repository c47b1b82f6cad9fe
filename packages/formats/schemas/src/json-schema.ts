import { type SchemaDraft, type SchemaObject, Validator } from "@cfworker/json-schema";
import { compactJson, decodeUtf8Strict, encodeUtf8 } from "@stratalog/base";
import type { PayloadDecoder, PayloadEncoder } from "./coding.ts";
import { isJsonObject } from "./is-json-object.ts";
import type { Schema } from "./registry.ts";

/** Relative names of references are resolved against it. Nothing is fetched from there. */
const BASE = "https://schema.invalid/";
/** These keywords hold literal JSON values, so a key such as `$id` in them is no keyword. */
const DATA_KEYWORDS = new Set(["const", "enum", "default", "examples"]);
/** Keywords whose values have a schema under each name. */
const MAP_KEYWORDS = new Set([
  "$defs",
  "definitions",
  "dependencies",
  "dependentSchemas",
  "patternProperties",
  "properties",
]);

/** The payload is JSON already. It is not validated: a schema's patterns could take any time. */
export const jsonDecoder: PayloadDecoder = (payload, allowance) => {
  allowance.spend(payload.length);
  const json = decodeUtf8Strict(payload);
  if (json === undefined) throw new Error("it is not UTF-8");
  try {
    JSON.parse(json);
  } catch {
    throw new Error("it is not JSON");
  }
  return { json: compactJson(json) };
};

/** Validates JSON, and keeps its text. */
export function jsonEncoder({ text, references }: Schema): PayloadEncoder {
  const main: SchemaObject = JSON.parse(text);
  const defaultDraft = draftOf(main.$schema ?? "");
  unifyDrafts(main);
  const validator = new Validator(main, { defaultDraft, retrievalURI: BASE });
  const base = new URL(main.$id ?? "", BASE);
  const isKnown = (address: URL): boolean => validator.resolve(address.href) !== undefined;
  for (const reference of references) {
    const address = new URL(reference.name, base);
    address.hash = "";
    // The validator refuses a second schema at one address, as in a cycle of references.
    if (isKnown(address)) continue;
    const other: SchemaObject = JSON.parse(reference.text);
    unifyDrafts(other);
    // Two versions of a schema may share an id. Then only its name leads to the second one.
    if (other.$id !== undefined && isKnown(new URL(other.$id, address))) {
      delete other.$id;
      delete other.id;
    }
    validator.addSchema(other, { retrievalURI: address.href });
  }
  return (json) => {
    const { valid, errors } = validator.validate(JSON.parse(json));
    if (valid) return encodeUtf8(compactJson(json));
    // The errors go from the whole to the part, and the last says only that `false` fits nothing.
    const error = errors.findLast(({ keyword }) => keyword !== "false") ?? errors[0];
    throw new Error(`${error?.instanceLocation}: ${error?.error.replace(/\.$/, "")}`);
  };
}

function draftOf(uri: string): SchemaDraft {
  if (uri.includes("2020-12")) return "2020-12";
  if (uri.includes("2019-09")) return "2019-09";
  return uri.includes("draft-04") ? "4" : "7";
}

/**
 * Lets a parsed schema be read by the rules of any draft. A registry accepts draft 6, and
 * references between drafts, but the validator refuses an unknown or a differing `$schema`.
 */
function unifyDrafts(json: unknown): void {
  if (Array.isArray(json)) json.forEach(unifyDrafts);
  if (!isJsonObject(json)) return;
  const schema: Record<string, unknown> = json;
  delete schema["$schema"];
  // Draft 4 calls it `id`, and the later ones `$id`.
  const id = schema["$id"] ?? schema["id"];
  if (typeof id === "string") Object.assign(schema, { $id: id, id });
  for (const [keyword, value] of Object.entries(schema)) {
    if (DATA_KEYWORDS.has(keyword)) continue;
    unifyDrafts(MAP_KEYWORDS.has(keyword) && isJsonObject(value) ? Object.values(value) : value);
  }
}
