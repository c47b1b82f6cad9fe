import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { decodeTextFile, isError } from "@stratalog/base";
import { systemCode } from "../io/system-code.ts";
import type { KeySource } from "../ports/store-address.ts";
import { StoreFailure } from "../ports/store-failure.ts";

/** What signs a request. */
export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

type Variables = Readonly<Record<string, string | undefined>>;

const NAMES = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"] as const;
const ASSIGNMENT = /^\s*(?:export\s+)?(\w+)\s*=\s*(["']?)(.*?)\2\s*$/;
const PROVIDER_PACKAGE = "@aws-sdk/credential-provider-node";

/** Returns what gives the present keys. Its failures name the source, and quote nothing of it. */
export function keysFrom(source: KeySource, variables: Variables): () => Promise<S3Keys> {
  switch (source.from) {
    case "environment":
      return async () => keysIn(variables, "The broker's environment");
    case "file":
      return async () => keysInFile(source.path);
    case "aws":
      return keysOfRole(() => createRequire(import.meta.url)(PROVIDER_PACKAGE));
  }
}

/** Reads the file for each request: that costs less than the signature, and misses no change. */
function keysInFile(path: string): S3Keys {
  const where = `The file of keys ${path}`;
  let text: string;
  try {
    text = decodeTextFile(readFileSync(path));
  } catch (error) {
    throw new StoreFailure("refused", `${where} cannot be read (${systemCode(error)}).`);
  }
  const values: Record<string, string> = {};
  for (const line of text.split(/\r\n?|\n/)) {
    const [, written = "", , value = ""] = ASSIGNMENT.exec(line) ?? [];
    const name = NAMES.find((known) => known === written.toUpperCase());
    if (name === undefined) continue;
    if (name in values) {
      throw new StoreFailure("refused", `${where} has ${name} twice: keep one set of keys.`);
    }
    values[name] = value;
  }
  return keysIn(values, where);
}

function keysIn(values: Variables, where: string): S3Keys {
  const [accessKeyId = "", secretAccessKey = "", sessionToken = ""] = NAMES.map((name) => {
    const value = values[name]?.trim() ?? "";
    // An error about an invalid header would quote it.
    if (/^[ -~]*$/.test(value)) return value;
    throw new StoreFailure(
      "refused",
      `${where} has a character in ${name} that is not allowed in a key.`,
    );
  });
  if (accessKeyId === "" || secretAccessKey === "") {
    throw new StoreFailure("refused", `${where} must set ${NAMES[0]} and ${NAMES[1]}.`);
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken !== "" && { sessionToken }) };
}

/** The part of Amazon's package that is used. Its provider renews keys before they expire. */
interface ProviderPackage {
  defaultProvider(): () => Promise<S3Keys>;
}

/** Keys from Amazon's default chain, whose package `load` gives at the first request. */
export function keysOfRole(load: () => ProviderPackage): () => Promise<S3Keys> {
  let provide: (() => Promise<S3Keys>) | undefined;
  return async () => {
    try {
      provide ??= load().defaultProvider();
    } catch {
      const message = `Roles on AWS need the package ${PROVIDER_PACKAGE}: install it beside the broker.`;
      throw new StoreFailure("refused", message);
    }
    try {
      return await provide();
    } catch (error) {
      const kind = isError(error) ? error.name : "no reason";
      const message = `AWS returned no keys (${kind}): check the role of this machine or pod.`;
      // Amazon's provider gives the metadata service one attempt of one second, and its error does
      // not tell a timeout from a missing role.
      throw new StoreFailure("unreachable", message);
    }
  };
}
