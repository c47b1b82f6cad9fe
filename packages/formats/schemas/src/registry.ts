import { decodeJson, messageOf, type Shape, shape, type Shaped } from "@stratalog/base";

/** A schema by its id, or by a subject and its version. */
export type SchemaQuery =
  | { readonly id: number }
  | {
      readonly subject: string;
      readonly version: number | "latest";
      /** Also find a soft-deleted version, which the schemas of old records may refer to. */
      readonly includeDeleted?: boolean;
    };

/** The body of a registry's answer, or why there is none. */
export type RegistryAnswer =
  | { readonly body: Uint8Array }
  | {
      readonly problem: string;
      /** The registry lacks or withholds this one schema, and may still serve others. */
      readonly isUnknown: boolean;
    };

/** A registry with Confluent's API. It answers within a bounded time, and with a bounded size. */
export type Registry = (query: SchemaQuery) => Promise<RegistryAnswer>;

/** The text of a schema, and the name under which others import it. */
export interface SchemaFile {
  readonly name: string;
  readonly text: string;
}

/** A schema with all that it refers to. */
export interface Schema {
  readonly id: number;
  /** "AVRO", "PROTOBUF" or "JSON". */
  readonly type: string;
  readonly text: string;
  /** Each after those that it refers to, where no cycle prevents that. */
  readonly references: readonly SchemaFile[];
}

/** The registry could not be asked, or refused: it is no fault of one schema. */
export class RegistryDown extends Error {}

const REFERENCES_MAX = 100;
const SCHEMA_CHARACTERS_MAX = 2 * 1024 * 1024;

/** Registries differ in whether they leave a field out or send null. */
const lenient = <T>(of: Shape<T>): Shape<T | undefined> => ({
  read: (value, path) => (value === null || value === undefined ? undefined : of.read(value, path)),
});
const ENTRY = shape.object({
  id: lenient(shape.integer(1)),
  schema: shape.text,
  schemaType: lenient(shape.text),
  references: lenient(
    shape.list(shape.object({ name: shape.text, subject: shape.text, version: shape.integer(-1) })),
  ),
});
type Entry = Shaped<typeof ENTRY>;

/** Loads a schema and its references. Rejects with `RegistryDown`, or an Error about this schema. */
export async function loadSchema(registry: Registry, query: SchemaQuery): Promise<Schema> {
  const main = await entryOf(registry, query);
  const id = "id" in query ? query.id : main.id;
  if (id === undefined) throw new Error("the schema registry's answer has no id");
  const references: SchemaFile[] = [];
  const seen = new Set<string>();
  let characterCount = main.schema.length;
  async function follow(entry: Entry): Promise<void> {
    for (const { name, subject, version } of entry.references ?? []) {
      if (seen.has(name)) continue;
      if (seen.add(name).size > REFERENCES_MAX) {
        throw new Error(`the schema has more than ${REFERENCES_MAX} references`);
      }
      const other = await entryOf(registry, {
        subject,
        version: version < 1 ? "latest" : version,
        includeDeleted: true,
      });
      characterCount += other.schema.length;
      if (characterCount > SCHEMA_CHARACTERS_MAX) {
        throw new Error(`the schema and its references exceed ${SCHEMA_CHARACTERS_MAX} characters`);
      }
      await follow(other);
      references.push({ name, text: other.schema });
    }
  }
  await follow(main);
  return { id, type: main.schemaType ?? "AVRO", text: main.schema, references };
}

async function entryOf(registry: Registry, query: SchemaQuery): Promise<Entry> {
  const answer = await registry(query).catch((error: unknown) => {
    throw new RegistryDown(reasonOf(error));
  });
  if ("problem" in answer) throw new (answer.isUnknown ? Error : RegistryDown)(answer.problem);
  const entry = decodeJson(answer.body, ENTRY);
  if (entry.ok) return entry.value;
  throw new Error(`the schema registry's answer is not a schema: ${entry.reason}`);
}

const REASON_CHARACTERS_MAX = 300;

/** The message of an error, cut short: it may quote a schema of any size. */
export function reasonOf(error: unknown): string {
  const text = messageOf(error);
  return text.length > REASON_CHARACTERS_MAX ? `${text.slice(0, REASON_CHARACTERS_MAX)}…` : text;
}
