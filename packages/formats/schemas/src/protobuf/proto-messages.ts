import type { DescMessage } from "@bufbuild/protobuf";
import type { DescriptorProto, FileDescriptorProto } from "@bufbuild/protobuf/wkt";
import { Allowance } from "../allowance.ts";
import type { Schema } from "../registry.ts";
import { builtInFiles } from "./built-in-files.ts";
import { parseProtoFile } from "./proto-file.ts";
import { ANY, linkFiles, PACKED_ANY } from "./proto-linker.ts";

/** Bounds the time and memory that the types of one schema take. */
const DECLARATIONS_MAX = 8_000;
const MAIN = "the schema";

/** A message that a record can have as its type. */
export interface ProtoMessage {
  /** With its package. */
  readonly name: string;
  readonly type: DescMessage;
  readonly nested: ProtoMessages;
}

/** Messages by their message index. The entry type of a map takes an index, but is no message. */
export type ProtoMessages = readonly (ProtoMessage | undefined)[];

/** The top-level messages of a schema. Throws an Error for an invalid schema. */
export function protoMessagesOf({ text, references }: Schema): ProtoMessages {
  const builtIn = builtInFiles();
  const excess = `it has more than ${DECLARATIONS_MAX} fields, enum values and types`;
  const declarations = new Allowance(DECLARATIONS_MAX, excess);
  const imported = references
    .filter(({ name }) => builtIn.getFile(name) === undefined)
    .map((reference) => parseProtoFile(reference, declarations));
  const main = parseProtoFile({ name: MAIN, text }, declarations);
  const indexedName = reexportedBy(main) ?? MAIN;
  const registry = linkFiles([...imported, main], [...builtIn.files]);
  const messagesIn = (scope: string, declared: readonly DescriptorProto[]): ProtoMessages =>
    declared.map((each) => {
      const name = scope === "" ? each.name : `${scope}.${each.name}`;
      const type = registry.getMessage(name === ANY ? PACKED_ANY : name);
      return type && { name, type, nested: messagesIn(name, each.nestedType) };
    });
  const indexed = registry.getFile(indexedName)?.proto ?? main;
  return messagesIn(indexed.package, indexed.messageType);
}

/** For Confluent, a schema that is only one `import public` has the messages of that file. */
function reexportedBy(file: FileDescriptorProto): string | undefined {
  const { messageType, dependency, publicDependency } = file;
  const hasOneImport = dependency.length === 1 && publicDependency.length === 1;
  return messageType.length === 0 && hasOneImport ? dependency[0] : undefined;
}
