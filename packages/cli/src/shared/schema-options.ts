import { type Command, InvalidArgumentError, Option } from "commander";
import type { SchemaQuery } from "@stratalog/schemas";

const SCHEMA_GROUP = "Schemas:";
const NUMBER_MAX = 2 ** 31 - 1;

/** Which schema registry a command asks. No flag takes a secret. */
export interface RegistryOptions {
  /** The registry's address. `--no-schema-registry` makes it false, which overrides the profile. */
  readonly schemaRegistry?: string | false | undefined;
  readonly schemaRegistryAuthFile?: string | undefined;
  readonly schemaRegistryCa?: string | undefined;
}

/** The schemas by which JSON becomes keys and values. */
export interface SchemaOptions {
  readonly keySchema?: SchemaQuery;
  readonly valueSchema?: SchemaQuery;
  readonly keyMessage?: string;
  readonly valueMessage?: string;
}

/** Adds the flags that name a registry. */
export function withRegistryOptions(command: Command): Command {
  return withGroup(command, [
    new Option("--schema-registry <url>", "schema registry for Avro, Protobuf and JSON Schema"),
    new Option(
      "--schema-registry-auth-file <file>",
      "file with user:password, or a token, for the registry",
    ),
    new Option("--schema-registry-ca <file>", "CA certificates for the registry, in PEM format"),
  ]);
}

/** Adds the flags of a command that prints records. */
export function withDecodingOptions(command: Command): Command {
  return withGroup(withRegistryOptions(command), [
    new Option("--no-schema-registry", "print raw bytes even if the profile has a registry"),
  ]);
}

/** Adds the flags of a command that writes records. */
export function withEncodingOptions(command: Command): Command {
  const options = ["value", "key"].flatMap((part) => [
    new Option(
      `--${part}-schema <schema>`,
      `read ${part}s as JSON and encode them with this schema: subject, subject@version or id`,
    ).argParser(schemaQuery),
    new Option(`--${part}-message <name>`, "the Protobuf message to use (default: the first)"),
  ]);
  const raw = new Option("--no-schema-registry", 'store the "base64" of decoded records as it is');
  return withGroup(withRegistryOptions(command), [raw, ...options]).hook("preAction", () => {
    const given = command.opts<SchemaOptions>();
    for (const part of ["key", "value"] as const) {
      if (given[`${part}Message`] !== undefined && given[`${part}Schema`] === undefined) {
        command.error(`error: --${part}-message needs --${part}-schema`);
      }
    }
  });
}

function withGroup(command: Command, options: readonly Option[]): Command {
  for (const option of options) command.addOption(option.helpGroup(SCHEMA_GROUP));
  return command;
}

/** Reads a subject such as `orders-value`, a version such as `orders-value@3`, or an id such as `17`. */
function schemaQuery(text: string): SchemaQuery {
  const [, subject, digits] = /^(?:(.+)@)?(\d+|latest)$/.exec(text) ?? [];
  if (text !== "" && (digits === undefined || digits === "latest")) {
    return { subject: subject ?? text, version: "latest" };
  }
  const number = Number(digits);
  if (number >= 1 && number <= NUMBER_MAX) {
    return subject === undefined ? { id: number } : { subject, version: number };
  }
  throw new InvalidArgumentError("Write a subject, subject@version, or a positive schema id.");
}
