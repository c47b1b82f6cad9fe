import { CodedError } from "@stratalog/base";
import { badLine } from "../bad-line.ts";
import type { InputRecord } from "../input-record.ts";
import { openRegistry } from "../../shared/open-registry.ts";
import type { ProduceCommandOptions } from "../produce-options.ts";
import type { SchemaEncoding } from "./schema-encoding.ts";

/** Gives a record as it is to be stored; a promise only where a schema has a part in that. */
export type InputEncoding = (
  record: InputRecord,
  line: number,
) => InputRecord | Promise<InputRecord>;

/** The encoding of a command's input. The encoders are loaded for the first record that needs them. */
export async function inputEncoding(options: ProduceCommandOptions): Promise<InputEncoding> {
  const registry = await openRegistry(options);
  const hasFlags = (options.keySchema ?? options.valueSchema) !== undefined;
  if (registry === undefined) {
    if (!hasFlags) return withoutRegistry(options.schemaRegistry === false);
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

/** Only a registry can tell whether a line's JSON was edited, so that its bytes are outdated. */
function withoutRegistry(takesBytes: boolean): InputEncoding {
  return (record, line) => {
    if (record.lineWithJson === undefined) return record;
    const printed: Readonly<Record<string, unknown>> = JSON.parse(record.lineWithJson);
    for (const part of ["key", "value"] as const) {
      if (record[part] === null && (printed[part] ?? null) !== null) {
        throw badLine(line, `has its ${part} as "json", which needs --schema-registry`);
      }
    }
    if (takesBytes) return record;
    throw badLine(
      line,
      'has "json", which may have been edited: pass --schema-registry to store it, or ' +
        '--no-schema-registry to store the original bytes from "base64"',
    );
  };
}
