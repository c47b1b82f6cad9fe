import {
  type FileDescriptorProto,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_wrappers,
} from "@bufbuild/protobuf/wkt";

/** Google's types that have a JSON of their own, such as a time as text. */
export const WELL_KNOWN_FILES: readonly FileDescriptorProto[] = [
  file_google_protobuf_duration.proto,
  file_google_protobuf_empty.proto,
  file_google_protobuf_field_mask.proto,
  file_google_protobuf_struct.proto,
  file_google_protobuf_timestamp.proto,
  file_google_protobuf_wrappers.proto,
];

/**
 * The type that stands for google.protobuf.Any. Under its own name the library would unpack it,
 * beyond the reach of the allowance, and fail for a type of another schema.
 */
export const PACKED_ANY = ".stratalog.Any";

/** Messages that registries know without a reference, by package. */
export const COMMON_MESSAGES: Readonly<Record<string, string>> = {
  stratalog: "message Any { string type_url = 1; bytes value = 2; }",
  "confluent.type": "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
  "google.type": `
    message Date { int32 year = 1; int32 month = 2; int32 day = 3; }
    message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }
    message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }
    message LatLng { double latitude = 1; double longitude = 2; }
    message Decimal { string value = 1; }`,
};
