import { readFileSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { CodedError, decodeTextFile } from "@stratalog/base";
import type { ClientTls, PemSource } from "@stratalog/client";
import { type Command, Option } from "commander";

/** TLS options of a connection. */
export interface TlsOptions {
  readonly tls?: boolean | undefined;
  readonly tlsCa?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly tlsServerName?: string | undefined;
}

/** TLS settings with the contents of their files. */
type TlsContents = { readonly [Name in keyof ClientTls]: string };

/** Heading of the connection flags in help texts. */
export const CLUSTER_GROUP = "Cluster:";

/** Adds the TLS flags. */
export function withTlsOptions(command: Command): Command {
  const options = [
    new Option("--tls", "use TLS and trust this machine's CA certificates"),
    new Option("--tls-ca <file>", "use TLS and trust the CA certificates in this file"),
    new Option("--tls-cert <file>", "client certificate, in PEM format"),
    new Option("--tls-key <file>", "private key of the client certificate"),
    new Option("--tls-server-name <name>", "host name to expect in the brokers' certificates"),
  ];
  for (const option of options) command.addOption(option.helpGroup(CLUSTER_GROUP));
  return command;
}

/**
 * The TLS settings of the SDK; undefined for a plain connection. Errors: INVALID_CONFIG when a file
 * cannot be read.
 */
export async function readTls(options: TlsOptions): Promise<true | TlsContents | undefined> {
  const { tls: isAsked, tlsCa, tlsCert, tlsKey, tlsServerName: serverName } = options;
  const contents: Record<string, string> = {};
  for (const [name, path] of Object.entries({ ca: tlsCa, cert: tlsCert, key: tlsKey })) {
    if (path !== undefined) contents[name] = await readPem(path);
  }
  const tls: TlsContents = { ...contents, ...(serverName === undefined ? {} : { serverName }) };
  if (Object.keys(tls).length > 0) return tls;
  return isAsked === true ? true : undefined;
}

/** Like `readTls`, and a long command follows files that are renewed. */
export async function followTls(
  options: TlsOptions,
): Promise<true | ClientTls<PemSource> | undefined> {
  const initial = await readTls(options);
  if (typeof initial !== "object") return initial;
  const readers: Record<string, () => string> = {};
  const paths = { ca: options.tlsCa, cert: options.tlsCert, key: options.tlsKey };
  for (const name of ["ca", "cert", "key"] as const) {
    const path = paths[name];
    // A pipe can be read only once, and an empty file stands for no certificate.
    if (path === undefined || initial[name] === "" || !(await stat(path)).isFile()) continue;
    readers[name] = () => decodeTextFile(readFileSync(path));
  }
  return { ...initial, ...readers };
}

export async function readPem(path: string): Promise<string> {
  try {
    return decodeTextFile(await readFile(path));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CodedError("INVALID_CONFIG", `cannot read a TLS file: ${reason}`, {
      details: { path },
      cause: error,
    });
  }
}
