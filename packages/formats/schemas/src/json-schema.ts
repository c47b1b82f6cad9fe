import {
  dereference,
  type Schema as JsonSchema,
  type SchemaDraft,
  validate,
} from "@cfworker/json-schema";
import { compactJson, decodeUtf8Strict, encodeUtf8 } from "@stratalog/base";
import type { PayloadDecoder, PayloadEncoder } from "./coding.ts";
import type { Schema } from "./registry.ts";

/** Relative names of references are resolved against it. Nothing is fetched from there. */
const BASE = "https://schema.invalid/";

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
  const main: JsonSchema = JSON.parse(text);
  const base = new URL(main.$id ?? "", BASE);
  const known = dereference(main, undefined, new URL(BASE));
  for (const reference of references) {
    const address = new URL(reference.name, base);
    const other: JsonSchema = JSON.parse(reference.text);
    // A `$ref` may use the reference's name as well as its own `$id`.
    const parts = dereference(other, undefined, address);
    const own = new URL(other.$id ?? "", address).href;
    for (const [uri, part] of Object.entries(parts)) {
      known[uri] ??= part;
      if (uri.startsWith(own)) known[address.href + uri.slice(own.length)] ??= part;
    }
  }
  const draft = draftOf(main.$schema ?? "");
  return (json) => {
    const { valid, errors } = validate(JSON.parse(json), main, draft, known);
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
