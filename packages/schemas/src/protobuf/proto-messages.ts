import { create, createFileRegistry, type DescMessage } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  FieldDescriptorProto_Type as FieldType,
  type FileDescriptorProto,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import type { Schema } from "../registry.ts";
import { COMMON_MESSAGES, PACKED_ANY, WELL_KNOWN_FILES } from "./built-in-files.ts";
import { parseProtoFile } from "./proto-file.ts";

/** The parser's time grows with the square of the declarations in one scope. */
const DECLARATIONS_MAX = 8_000;
/** A name is copied into the full name of all that it contains. */
const NAME_CHARACTERS_MAX = 1_000;
const MAIN = "(schema)";

/** The top-level messages of a schema, in their order. Throws an Error for an invalid schema. */
export function protoMessagesOf({ text, references }: Schema): readonly DescMessage[] {
  const sources = [
    ...references.filter(({ name }) => !name.startsWith("google/protobuf/")),
    { name: MAIN, text },
  ];
  checkSize(sources.map((source) => source.text).join("\n"));
  const common = Object.entries(COMMON_MESSAGES).map(([name, messages]) => ({
    name: `(${name})`,
    text: `syntax = "proto3"; package ${name}; ${messages}`,
  }));
  const files = [...common, ...sources].map(parseProtoFile);
  const kinds = new Map<string, FieldType>();
  for (const file of WELL_KNOWN_FILES)
    declare(kinds, scopeOf(file), file.messageType, file.enumType);
  for (const file of files) {
    declare(kinds, scopeOf(file), file.messageType, file.enumType);
    resolve(kinds, scopeOf(file), file.messageType);
  }
  const set = create(FileDescriptorSetSchema, { file: [...WELL_KNOWN_FILES, ...files] });
  return createFileRegistry(set).getFile(MAIN)?.messages ?? [];
}

function checkSize(text: string): void {
  if (text.split(/[={]/, DECLARATIONS_MAX + 1).length > DECLARATIONS_MAX) {
    throw new Error(`it has more than ${DECLARATIONS_MAX} fields, types and options`);
  }
  if (text.split(/[^\w.]+/).some((word) => word.length > NAME_CHARACTERS_MAX)) {
    throw new Error(`a name has more than ${NAME_CHARACTERS_MAX} characters`);
  }
}

function scopeOf(file: FileDescriptorProto): string {
  return file.package === "" ? "" : `.${file.package}`;
}

function declare(
  kinds: Map<string, FieldType>,
  scope: string,
  messages: readonly DescriptorProto[],
  enums: readonly EnumDescriptorProto[],
): void {
  if (scope.length > NAME_CHARACTERS_MAX) {
    throw new Error(`a name has more than ${NAME_CHARACTERS_MAX} characters`);
  }
  for (const { name } of enums) kinds.set(`${scope}.${name}`, FieldType.ENUM);
  for (const { name, nestedType, enumType } of messages) {
    kinds.set(`${scope}.${name}`, FieldType.MESSAGE);
    declare(kinds, `${scope}.${name}`, nestedType, enumType);
  }
}

/** Gives each field the full name and the kind of its type. */
function resolve(
  kinds: ReadonlyMap<string, FieldType>,
  scope: string,
  messages: readonly DescriptorProto[],
): void {
  for (const message of messages) {
    const inner = `${scope}.${message.name}`;
    for (const field of message.field.filter(({ typeName }) => typeName !== "")) {
      const name = candidatesOf(field.typeName, inner).find((each) => kinds.has(each)) ?? "";
      const kind = kinds.get(name);
      if (kind === undefined) throw new Error(`the type ${field.typeName} is not defined`);
      field.typeName = name;
      field.type = kind;
    }
    resolve(kinds, inner, message.nestedType);
  }
}

/** The full names that a name may stand for, from the innermost scope outward. */
function candidatesOf(name: string, scope: string): readonly string[] {
  if (/^\.?google\.protobuf\.Any$/.test(name)) return [PACKED_ANY];
  if (name.startsWith(".")) return [name];
  const ends = Array.from(`${scope}.`.matchAll(/\./g), ({ index }) => index);
  return ends.toReversed().map((end) => `${scope.slice(0, end)}.${name}`);
}
