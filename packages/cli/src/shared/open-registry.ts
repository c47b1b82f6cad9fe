import { readFile } from "node:fs/promises";
import { CodedError, decodeTextFile, machineClock } from "@stratalog/base";
import type { Registry, SchemaReader } from "@stratalog/schemas";
import { readSecret } from "./secret-input.ts";
import { type ConnectionOptions, profileFor } from "./client-command.ts";
import type { RegistryOptions } from "./schema-options.ts";

/** The registry of a command's flags, else of its profile; undefined for none. */
export async function openRegistry(options: ConnectionOptions): Promise<Registry | undefined> {
  // A profile's credentials must not go to another registry.
  const profile = options.schemaRegistry === undefined ? await profileFor(options) : {};
  return await registryOf(
    { ...profile, ...options },
    process.env["STRATALOG_SCHEMA_REGISTRY_AUTH"],
  );
}

/** Reads the files of these options, and asks nothing yet. Errors: INVALID_CONFIG. */
export async function registryOf(
  options: RegistryOptions,
  secret?: string,
): Promise<Registry | undefined> {
  const { schemaRegistry: url, schemaRegistryAuthFile: authFile, schemaRegistryCa } = options;
  if (url === undefined && (authFile ?? schemaRegistryCa) !== undefined) {
    throw invalid("--schema-registry-auth-file and --schema-registry-ca need --schema-registry");
  }
  if (url === undefined || url === false) return undefined;
  // Importing node:http loads Node's WebSocket client, which would slow every command that reads or writes.
  const { httpRegistry, registryUrlProblem } = await import("@stratalog/schemas/http");
  const problem = registryUrlProblem(url);
  if (problem !== undefined) throw invalid(`--schema-registry ${problem}`);
  const credentials =
    authFile === undefined
      ? secret || undefined
      : await readSecret(authFile, "--schema-registry-auth-file");
  const ca = schemaRegistryCa === undefined ? undefined : await readAuthorities(schemaRegistryCa);
  return httpRegistry({ url, credentials, ca });
}

/** A reader of a registry. Only now are the decoders loaded. */
export async function readerOf(registry: Registry): Promise<SchemaReader> {
  const { SchemaReader } = await import("@stratalog/schemas");
  return new SchemaReader(registry, () => machineClock.monotonicMs());
}

async function readAuthorities(path: string): Promise<string> {
  try {
    return decodeTextFile(await readFile(path));
  } catch (error) {
    throw invalid(`cannot read --schema-registry-ca: ${CodedError.from(error).message}`);
  }
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_CONFIG", message);
}
