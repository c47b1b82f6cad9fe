import {
  createFileRegistry,
  type DescFile,
  type DescMessage,
  type FileRegistry,
} from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  FieldDescriptorProto_Type as FieldType,
  type FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";
import { deeper } from "../allowance.ts";
import { checkedName } from "./proto-tokens.ts";

export const ANY = "google.protobuf.Any";
/**
 * The type that stands for google.protobuf.Any. Under its own name the library would unpack it,
 * beyond the reach of the allowance, and fail for a type of another schema.
 */
export const PACKED_ANY = "stratalog.Any";

/** Whether a type is a message or an enum, by its full name with a leading dot. */
type Kinds = Map<string, FieldType>;

/**
 * Resolves the type names in files, which it modifies. Whatever a file imports, it can use the
 * types of `known` and of the files before it. Throws an Error for an undefined type.
 */
export function linkFiles(
  files: readonly FileDescriptorProto[],
  known: readonly DescFile[],
): FileRegistry {
  const kinds: Kinds = new Map();
  const byName = new Map<string, FileDescriptorProto | DescFile>();
  for (const file of known) {
    declare(kinds, scopeOf(file.proto), file.proto.messageType, file.proto.enumType);
    byName.set(file.proto.name, file);
  }
  let earlier = [...byName.keys()];
  for (const file of files) {
    declare(kinds, scopeOf(file), file.messageType, file.enumType);
    resolve(kinds, scopeOf(file), file.messageType);
    byName.set(file.name, file);
    // The library loads a file after its dependencies, so a chain keeps the order.
    [file.dependency, earlier] = [earlier, [file.name]];
  }
  const last = files.at(-1);
  const registry = last
    ? createFileRegistry(last, (name) => byName.get(name))
    : createFileRegistry();
  for (const { name } of files) registry.getFile(name)?.messages.forEach(separateFields);
  return registry;
}

/**
 * The library stores a field under its name in camel case, so the columns `line_1` and `line1` of
 * a table would overwrite each other. Each field gets a property and a JSON name of its own.
 */
function separateFields(message: DescMessage): void {
  // The library reads the properties of well-known types by their usual names.
  const isWellKnown = message.typeName.startsWith("google.protobuf.");
  for (const field of message.fields) Object.assign(field, { jsonName: field.name });
  for (const [index, member] of [...message.fields, ...message.oneofs].entries()) {
    if (!isWellKnown) Object.assign(member, { localName: `member${index}` });
  }
  message.nestedMessages.forEach(separateFields);
}

function scopeOf(file: FileDescriptorProto): string {
  return file.package === "" ? "" : `.${file.package}`;
}

function declare(
  kinds: Kinds,
  scope: string,
  messages: readonly DescriptorProto[],
  enums: readonly EnumDescriptorProto[],
): void {
  // A type name is looked up in each enclosing scope, so their number is bounded too.
  deeper(checkedName(scope).split(".").length - 2);
  for (const { name } of enums) kinds.set(`${scope}.${name}`, FieldType.ENUM);
  for (const { name, nestedType, enumType } of messages) {
    kinds.set(`${scope}.${name}`, FieldType.MESSAGE);
    declare(kinds, `${scope}.${name}`, nestedType, enumType);
  }
}

/** Gives each field the full name and the kind of its type. */
function resolve(kinds: Kinds, scope: string, messages: readonly DescriptorProto[]): void {
  for (const message of messages) {
    const inner = `${scope}.${message.name}`;
    for (const field of message.field.filter(({ typeName }) => typeName !== "")) {
      const name = candidatesOf(field.typeName, inner).find((each) => kinds.has(each)) ?? "";
      const kind = kinds.get(name);
      if (kind === undefined) throw new Error(`the type ${field.typeName} is not defined`);
      field.typeName = name === `.${ANY}` ? `.${PACKED_ANY}` : name;
      if (field.type !== FieldType.GROUP) field.type = kind;
    }
    resolve(kinds, inner, message.nestedType);
  }
}

/** The full names that a name may stand for, from the innermost scope outward. */
function candidatesOf(name: string, scope: string): readonly string[] {
  if (name.startsWith(".")) return [name];
  const ends = Array.from(`${scope}.`.matchAll(/\./g), ({ index }) => index);
  return ends.toReversed().map((end) => `${scope.slice(0, end)}.${name}`);
}
