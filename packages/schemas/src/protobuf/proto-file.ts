// A registry answers with the text of a .proto file. protobufjs parses it, but generates code to
// decode; @bufbuild/protobuf decodes without, but needs descriptors. This file is the step between.
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as FieldType,
  type FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import protobuf from "protobufjs";
import type { SchemaFile } from "../registry.ts";

type MessageInit = MessageInitShape<typeof DescriptorProtoSchema>;
type FieldInit = MessageInitShape<typeof FieldDescriptorProtoSchema>;
type EnumInit = MessageInitShape<typeof EnumDescriptorProtoSchema>;

const SCALARS = new Map(
  Object.entries(FieldType)
    .filter(([name]) => /^(?!GROUP|MESSAGE|ENUM)[A-Z]/.test(name))
    .map(([name, type]) => [name.toLowerCase(), type as FieldType]),
);

/** The descriptor of a file. Fields name other types as the text does, and have no `type` yet. */
export function parseProtoFile({ name, text }: SchemaFile): FileDescriptorProto {
  const parsed = protobuf.parse(text, new protobuf.Root(), { keepCase: true });
  let scope: protobuf.NamespaceBase = parsed.root;
  for (const part of parsed.package?.split(".") ?? []) {
    const inner = scope.get(part);
    if (inner instanceof protobuf.Namespace) scope = inner;
  }
  // The parser notes the syntax at each type, and leaves it out for proto3.
  const first = scope.nestedArray.find((each) => each instanceof protobuf.Type);
  const syntax: unknown = Reflect.get(first?.toJSON() ?? {}, "edition") ?? "proto3";
  return create(FileDescriptorProtoSchema, {
    name,
    package: parsed.package ?? "",
    ...(syntax === "proto2" || syntax === "proto3"
      ? { syntax }
      : { syntax: "editions", edition: Edition.EDITION_2023 }),
    messageType: messagesIn(scope),
    enumType: enumsIn(scope),
  });
}

function enumsIn(scope: protobuf.NamespaceBase): EnumInit[] {
  return scope.nestedArray
    .filter((each) => each instanceof protobuf.Enum)
    .map(({ name, values }) => ({
      name,
      value: Object.entries(values).map(([symbol, number]) => ({ name: symbol, number })),
    }));
}

function messagesIn(scope: protobuf.NamespaceBase): MessageInit[] {
  return scope.nestedArray.filter((each) => each instanceof protobuf.Type).map(messageOf);
}

function messageOf(type: protobuf.Type): MessageInit {
  const nestedType = messagesIn(type);
  const oneofs = type.oneofsArray;
  const own = type.fieldsArray.filter(({ declaringField }) => declaringField === null);
  const field = own.map((each): FieldInit => {
    if (each instanceof protobuf.MapField) {
      const name = `${each.name}__Entry`;
      const parts = [fieldOf("key", 1, each.keyType), fieldOf("value", 2, each.type)];
      nestedType.push({ name, field: parts, options: { mapEntry: true } });
      return fieldOf(each.name, each.id, name, Label.REPEATED);
    }
    const isRequired = Reflect.get(each, "rule") === "required";
    const single = isRequired ? Label.REQUIRED : Label.OPTIONAL;
    const packed: unknown = each.getOption("packed");
    return Object.assign(
      fieldOf(each.name, each.id, each.type, each.repeated ? Label.REPEATED : single),
      each.partOf && { oneofIndex: oneofs.indexOf(each.partOf) },
      each.getOption("proto3_optional") === true && { proto3Optional: true },
      typeof packed === "boolean" && { options: { packed } },
    );
  });
  const oneofDecl = oneofs.map(({ name }) => ({ name }));
  return { name: type.name, field, oneofDecl, nestedType, enumType: enumsIn(type) };
}

function fieldOf(
  name: string,
  number: number,
  typeName: string,
  label = Label.OPTIONAL,
): FieldInit {
  const type = SCALARS.get(typeName);
  const jsonName = name.replace(/_+(.)/g, (_, letter: string) => letter.toUpperCase());
  return { name, jsonName, number, label, ...(type === undefined ? { typeName } : { type }) };
}
