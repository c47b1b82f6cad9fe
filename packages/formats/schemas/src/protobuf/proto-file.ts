// A registry answers with the text of a .proto file, and @bufbuild/protobuf needs a descriptor.
// The registry has validated the file, so this parser skips all that decoding does not need.
import { create } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProtoSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as FieldType,
  FieldDescriptorProtoSchema,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  OneofDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { type Allowance, deeper } from "../allowance.ts";
import type { SchemaFile } from "../registry.ts";
import { featuresOf, type ProtoOptions, readOption, readOptionList } from "./proto-options.ts";
import { ProtoTokens } from "./proto-tokens.ts";

const SCALARS = new Map(
  Object.entries(FieldType)
    .filter(([name]) => /^(?!GROUP|MESSAGE|ENUM)[A-Z]/.test(name))
    .map(([name, type]) => [name.toLowerCase(), type as FieldType]),
);
const LABELS = new Map([
  ["optional", Label.OPTIONAL],
  ["required", Label.REQUIRED],
  ["repeated", Label.REPEATED],
]);
const EDITIONS = new Map([
  ["2023", Edition.EDITION_2023],
  ["2024", Edition.EDITION_2024],
  ["2026", Edition.EDITION_2026],
]);

/**
 * The descriptor of a file. Fields name other types as the text does, and have no `type` yet.
 * Each field, enum value and type spends one of `declarations`.
 */
export function parseProtoFile(source: SchemaFile, declarations?: Allowance): FileDescriptorProto {
  return new FileParser(source, declarations).parse();
}

/** The body of a message while it is parsed. */
interface Body {
  readonly message: DescriptorProto;
  /** The entry types of maps. They go last, because message indexes do not count them. */
  readonly implied: DescriptorProto[];
  readonly depth: number;
}

class FileParser {
  readonly #tokens: ProtoTokens;
  readonly #file: FileDescriptorProto;
  readonly #declarations: Allowance | undefined;

  constructor({ name, text }: SchemaFile, declarations: Allowance | undefined) {
    this.#tokens = new ProtoTokens(text, name);
    this.#file = create(FileDescriptorProtoSchema, { name, syntax: "proto2" });
    this.#declarations = declarations;
  }

  parse(): FileDescriptorProto {
    const [tokens, file] = [this.#tokens, this.#file];
    const options = this.#statements("", () => {
      if (tokens.accept("syntax")) file.syntax = this.#assignedString();
      else if (tokens.accept("edition")) this.#edition();
      else if (tokens.accept("package")) file.package = tokens.path();
      else if (tokens.accept("import")) this.#import();
      else if (tokens.accept("service")) this.#skipBlock();
      else if (!this.#type(file.messageType, file.enumType, 0)) {
        throw tokens.unexpected("a declaration");
      }
    });
    file.options = create(FileOptionsSchema, { features: featuresOf(options) });
    return file;
  }

  /** Reads statements up to `end`. Returns the options among them; `readOther` reads the others. */
  #statements(end: string, readOther: () => void): ProtoOptions {
    const options: ProtoOptions = new Map();
    while (!this.#tokens.accept(end)) {
      if (this.#tokens.accept("option")) readOption(this.#tokens, options);
      else if (!this.#tokens.accept(";")) readOther();
    }
    return options;
  }

  #block(readOther: () => void): ProtoOptions {
    this.#declarations?.spend(1);
    this.#tokens.expect("{");
    return this.#statements("}", readOther);
  }

  #skipBlock(): void {
    this.#tokens.path();
    this.#tokens.expect("{");
    this.#tokens.until("}");
    this.#tokens.expect("}");
  }

  #assignedString(): string {
    this.#tokens.expect("=");
    return this.#tokens.string();
  }

  #assignedNumber(): number {
    this.#declarations?.spend(1);
    this.#tokens.expect("=");
    return this.#tokens.integer();
  }

  #edition(): void {
    const name = this.#assignedString();
    const edition = EDITIONS.get(name);
    if (edition === undefined) throw this.#tokens.error(`edition ${name} is not supported`);
    this.#file.syntax = "editions";
    this.#file.edition = edition;
  }

  #import(): void {
    const { dependency, publicDependency } = this.#file;
    const modifier = this.#tokens.isAtString ? undefined : this.#tokens.name();
    if (modifier === "public") publicDependency.push(dependency.length);
    dependency.push(this.#tokens.string());
  }

  /** Reads a statement that both files and messages can have. False if the next one is another. */
  #type(messages: DescriptorProto[], enums: EnumDescriptorProto[], depth: number): boolean {
    const tokens = this.#tokens;
    const hasVisibility = this.#file.edition >= Edition.EDITION_2024;
    if (hasVisibility && ["export", "local"].includes(tokens.next)) tokens.name();
    if (tokens.accept("message")) messages.push(this.#message(tokens.name(), depth));
    else if (tokens.accept("enum")) enums.push(this.#enum(tokens.name()));
    else if (tokens.accept("extend")) this.#skipBlock();
    else return false;
    return true;
  }

  #enum(name: string): EnumDescriptorProto {
    const tokens = this.#tokens;
    const value: { name: string; number: number }[] = [];
    const options = this.#block(() => {
      const symbol = tokens.name();
      if (symbol === "reserved" && tokens.next !== "=") return void tokens.until(";");
      value.push({ name: symbol, number: this.#assignedNumber() });
      readOptionList(tokens);
    });
    const features = featuresOf(options);
    return create(EnumDescriptorProtoSchema, { name, value, options: { features } });
  }

  #message(name: string, outerDepth: number): DescriptorProto {
    const tokens = this.#tokens;
    const message = create(DescriptorProtoSchema, { name });
    const body: Body = { message, implied: [], depth: deeper(outerDepth) };
    const options = this.#block(() => {
      if (tokens.accept("reserved") || tokens.accept("extensions")) tokens.until(";");
      else if (tokens.accept("oneof")) this.#oneof(body);
      else if (!this.#type(message.nestedType, message.enumType, body.depth)) this.#field(body);
    });
    if (new Set(message.field.map(({ number }) => number)).size < message.field.length) {
      throw tokens.error(`two fields of ${name} have the same number`);
    }
    message.nestedType.push(...body.implied);
    message.options = create(MessageOptionsSchema, {
      // Confluent writes a map like this when it prints a descriptor, although protoc forbids it.
      mapEntry: options.get("map_entry") === "true",
      features: featuresOf(options),
    });
    return message;
  }

  #oneof(body: Body): void {
    const { oneofDecl } = body.message;
    oneofDecl.push(create(OneofDescriptorProtoSchema, { name: this.#tokens.name() }));
    this.#block(() => {
      this.#field(body).oneofIndex = oneofDecl.length - 1;
    });
  }

  #field({ message, implied, depth }: Body): FieldDescriptorProto {
    const tokens = this.#tokens;
    const label = LABELS.has(tokens.next) ? LABELS.get(tokens.name()) : undefined;
    const typeName = tokens.path();
    const entryFields = typeName === "map" && tokens.accept("<") ? this.#entryFields() : undefined;
    const field = fieldOf(tokens.name(), this.#assignedNumber(), typeName, label);
    field.proto3Optional = label === Label.OPTIONAL && this.#file.syntax === "proto3";
    applyOptions(field, readOptionList(tokens));
    if (entryFields !== undefined) {
      field.label = Label.REPEATED;
      field.typeName = `${field.name}__Entry`;
      const entry = { name: field.typeName, field: entryFields, options: { mapEntry: true } };
      implied.push(create(DescriptorProtoSchema, entry));
    } else if (typeName === "group" && tokens.next === "{") {
      message.nestedType.push(this.#message(field.name, depth));
      field.type = FieldType.GROUP;
      field.typeName = field.name;
      field.name = field.name.toLowerCase();
    }
    message.field.push(field);
    return field;
  }

  /** Reads the rest of `map<key, value>`. */
  #entryFields(): FieldDescriptorProto[] {
    const key = fieldOf("key", 1, this.#tokens.path());
    this.#tokens.expect(",");
    const value = fieldOf("value", 2, this.#tokens.path());
    this.#tokens.expect(">");
    return [key, value];
  }
}

function fieldOf(
  name: string,
  number: number,
  typeName: string,
  label = Label.OPTIONAL,
): FieldDescriptorProto {
  const type = SCALARS.get(typeName);
  const typed = type === undefined ? { typeName } : { type };
  return create(FieldDescriptorProtoSchema, { name, number, label, ...typed });
}

function applyOptions(field: FieldDescriptorProto, options: ProtoOptions): void {
  if (options.size === 0) return;
  field.jsonName = options.get("json_name") ?? "";
  field.options = create(FieldOptionsSchema, {
    features: featuresOf(options),
    ...(options.has("packed") && { packed: options.get("packed") === "true" }),
  });
}
