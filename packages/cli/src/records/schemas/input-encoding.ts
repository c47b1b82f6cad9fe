import { CodedError } from "@stratalog/base";
import type { Output } from "../../output/output.ts";
import { badLine } from "../bad-line.ts";
import { type InputRecord, warningOnce } from "../input-record.ts";
import { openRegistry } from "../../shared/open-registry.ts";
import type { ProduceCommandOptions } from "../produce-options.ts";
import type { SchemaEncoding } from "./schema-encoding.ts";

/** Gives a record as it is to be stored; a promise only where a schema has a part in that. */
export type InputEncoding = (
  record: InputRecord,
  line: number,
) => InputRecord | Promise<InputRecord>;

/** The encoding of a command's input. The encoders are loaded for the first record that needs them. */
export async function inputEncoding(
  options: ProduceCommandOptions,
  output: Output,
): Promise<InputEncoding> {
  const registry = await openRegistry(options);
  const hasFlags = (options.keySchema ?? options.valueSchema) !== undefined;
  if (registry === undefined) {
    if (!hasFlags) return withoutRegistry(output);
    throw new CodedError(
      "INVALID_REQUEST",
      "--key-schema and --value-schema need --schema-registry",
    );
  }
  let encoding: Promise<SchemaEncoding> | undefined;
  const open = (): Promise<SchemaEncoding> =>
    (encoding ??= import("./schema-encoding.ts").then(({ SchemaEncoding }) =>
      SchemaEncoding.open(registry, options),
    ));
  if (hasFlags) await open();
  return (record, line) =>
    hasFlags || record.lineWithJson !== undefined
      ? open().then((opened) => opened.encode(record, line))
      : record;
}

/** Decoded records can still be copied, by the bytes beside their JSON. */
function withoutRegistry(output: Output): InputEncoding {
  const warn = warningOnce((text) => output.note(`strata: ${text}`));
  return (record, line) => {
    if (record.lineWithJson === undefined) return record;
    const printed: Readonly<Record<string, unknown>> = JSON.parse(record.lineWithJson);
    for (const part of ["key", "value"] as const) {
      if (record[part] === null && (printed[part] ?? null) !== null) {
        throw badLine(line, `has its ${part} as "json", which needs --schema-registry`);
      }
    }
    warn("json", () => `line ${line}: without --schema-registry "base64" is stored, not "json"`);
    return record;
  };
}
