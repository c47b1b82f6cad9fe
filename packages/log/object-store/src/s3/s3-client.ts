import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import tls from "node:tls";
import { AwsV4Signer } from "aws4fetch";
import { objectSizeBytes } from "../io/join-parts.ts";
import { systemCode } from "../io/system-code.ts";
import type { S3Address } from "../ports/store-address.ts";
import { StoreFailure } from "../ports/store-failure.ts";
import { exchange, type WholeResponse } from "./http-exchange.ts";
import { failureOfConnection } from "./s3-failures.ts";
import type { S3Keys } from "./s3-keys.ts";

/** Below the 5 seconds after which many servers close an idle connection, which would fail a call. */
const IDLE_MS = 4_000;
const SOCKETS_MAX = 64;
/** A signing key lasts for a day and one set of keys. */
const SIGNING_KEYS_MAX = 8;

/** A request to a bucket, before it is signed. */
export interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE";
  /** The whole key; empty for the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[];
}

/** Signs requests to one bucket, and sends them over connections that it keeps. */
export class S3Client {
  readonly #keys: () => Promise<S3Keys>;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  #agent: Agent | undefined;

  constructor(keys: () => Promise<S3Keys>) {
    this.#keys = keys;
  }

  /** Resolves with any status. */
  async send(address: S3Address, request: S3Request, signal: AbortSignal): Promise<WholeResponse> {
    const { method, body } = request;
    const url = urlOf(address, request);
    const { accessKeyId, secretAccessKey, sessionToken } = await this.#keys();
    const agent = (this.#agent ??= agentOf(address));
    if (this.#signingKeys.size > SIGNING_KEYS_MAX) this.#signingKeys.clear();
    try {
      const signed = await new AwsV4Signer({
        method,
        url: url.href,
        headers: { ...request.headers, ...(body && headersOfBody(body)) },
        accessKeyId,
        secretAccessKey,
        ...(sessionToken !== undefined && { sessionToken }),
        service: "s3",
        region: address.region,
        cache: this.#signingKeys,
      }).sign();
      const headers = { ...Object.fromEntries(signed.headers), "user-agent": "stratalog" };
      return await exchange(agent, { method, url, headers, body: body ?? [] }, signal);
    } catch (error) {
      throw failureOfConnection(address, error);
    }
  }

  close(): void {
    this.#agent?.destroy();
  }
}

/** The URL of a request, with the bucket in its host or in its path. */
export function urlOf(address: S3Address, { key, query = {} }: S3Request): URL {
  const url = new URL(address.endpoint);
  const path = [url.pathname.replace(/\/$/, "")];
  if (address.isPathStyle) path.push(address.bucket);
  else url.hostname = `${address.bucket}.${url.hostname}`;
  url.pathname = (key === "" ? path : [...path, key]).join("/");
  // `URLSearchParams` would write a space as "+", which stores read in different ways.
  url.search = Object.entries(query)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join("&");
  return url;
}

/**
 * Some stores ignore a wrong SHA-256, and all check the MD5. The signature covers it. There is no
 * Content-Type, because the signer would leave it out, and Ceph refuses one that is not signed.
 */
function headersOfBody(body: readonly Uint8Array[]): Record<string, string> {
  const md5 = createHash("md5");
  for (const part of body) md5.update(part);
  return {
    "content-length": String(objectSizeBytes(body)),
    "content-md5": md5.digest("base64"),
  };
}

function agentOf({ endpoint, caFile }: S3Address): Agent {
  const options = { keepAlive: true, timeout: IDLE_MS, maxSockets: SOCKETS_MAX };
  if (endpoint.startsWith("http:")) return new Agent(options);
  if (caFile === undefined) return new TlsAgent({ ...options, secureContext: systemTrust() });
  try {
    return new TlsAgent({ ...options, ca: readFileSync(caFile) });
  } catch (error) {
    throw new StoreFailure("other", `The CA file ${caFile} cannot be read (${systemCode(error)}).`);
  }
}

/** Adds the operating system's CAs to Node's own. */
function systemTrust(): tls.SecureContext {
  const ca = new Set([...tls.getCACertificates("default"), ...tls.getCACertificates("system")]);
  return tls.createSecureContext({ ca: [...ca] });
}
