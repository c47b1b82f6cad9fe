import { clone, type FileRegistry } from "@bufbuild/protobuf";
import {
  FileDescriptorProtoSchema,
  file_google_protobuf_any,
  file_google_protobuf_api,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_type,
  file_google_protobuf_wrappers,
} from "@bufbuild/protobuf/wkt";
import { COMMON_TYPES } from "./common-types.ts";
import { parseProtoFile } from "./proto-file.ts";
import { linkFiles } from "./proto-linker.ts";

const USED_AS_THEY_ARE = [
  file_google_protobuf_any,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_wrappers,
];
/** These files are linked again, so that their `Any` stays packed too. */
const WITH_ANY = [file_google_protobuf_type, file_google_protobuf_api];

let linked: FileRegistry | undefined;

/** The files that a schema can import without a reference, because registries know them. */
export function builtInFiles(): FileRegistry {
  if (linked !== undefined) return linked;
  const common = Object.entries(COMMON_TYPES).map(([name, types]) =>
    parseProtoFile({ name: `(${name})`, text: `syntax = "proto3"; package ${name}; ${types}` }),
  );
  const copies = WITH_ANY.map(({ proto }) => clone(FileDescriptorProtoSchema, proto));
  linked = linkFiles([...common, ...copies], USED_AS_THEY_ARE);
  return linked;
}
