export { Allowance } from "./allowance.ts";
export { isJsonObject } from "./is-json-object.ts";
export type { Registry, RegistryAnswer, SchemaQuery } from "./registry.ts";
export { type DecodedPart, SchemaReader } from "./schema-reader.ts";
export { SchemaWriter } from "./schema-writer.ts";
