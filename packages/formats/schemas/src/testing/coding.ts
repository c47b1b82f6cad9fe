import { withSchemaId } from "@stratalog/record-batch";
import { type Allowance, SchemaReader, SchemaWriter } from "../index.ts";
import { MockRegistry } from "./mock-registry.ts";

export type Format = Parameters<MockRegistry["add"]>[1];

/** Both ways of one schema, without the id. */
export function coding(format: Format, schema: unknown, references: Record<string, unknown> = {}) {
  const registry = new MockRegistry();
  for (const [name, other] of Object.entries(references)) registry.add(name, format, other);
  const id = registry.add("main", format, schema, Object.keys(references));
  const reader = new SchemaReader(registry.ask, () => 0);
  const decode = async (payload: ArrayLike<number>, shared?: Allowance) =>
    (await reader.decode(withSchemaId(id, Uint8Array.from(payload)), shared))!;
  const encode = async (json: string, message?: string) =>
    (await SchemaWriter.load(registry.ask, { id }, message)).encode(json).subarray(5);
  return { decode, encode, again: async (json: string) => (await decode(await encode(json))).json };
}
