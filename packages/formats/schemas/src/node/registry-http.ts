import { get, type IncomingMessage, type RequestOptions } from "node:http";
import { get as getTls } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { CodedError, isError } from "@stratalog/base";
import type { Registry, RegistryAnswer, SchemaQuery } from "../registry.ts";

const ANSWER_MS_MAX = 5_000;
const ANSWER_BYTES_MAX = 1024 * 1024;
const RETRY_PAUSE_MS = 100;
const TRANSIENT_STATUSES = new Set([408, 429, 500, 502, 503, 504]);
/** A registry can answer with these for one schema: permissions are by subject, for example. */
const ONE_SCHEMA_STATUSES = new Set([400, 403, 410, 422, 500]);

/** Where a registry is, and how to log in. */
export interface RegistryAccess {
  readonly url: string;
  /** `user:password`, or a bearer token, which has no colon. */
  readonly credentials?: string | undefined;
  /** Authorities in PEM, in place of those that Node trusts. */
  readonly ca?: string | undefined;
}

/** What is wrong with the address of a registry. It does not quote it, since it may hold a secret. */
export function registryUrlProblem(url: string): string | undefined {
  if (!/^https?:\/\/[^?#,]+$/.test(url) || !URL.canParse(url)) {
    return "must be one address that begins with http:// or https://, without ? or #";
  }
  const { username, password } = new URL(url);
  return username + password === "" ? undefined : "must not hold a user or password";
}

/**
 * A registry over HTTP. It asks two paths below the one address, follows no redirect, and parses
 * no answer. Throws INVALID_CONFIG for credentials or authorities that cannot be right.
 */
export function httpRegistry({ url, credentials, ca }: RegistryAccess): Registry {
  if (credentials !== undefined && !/^(?:[!-~]+|.*:.*)$/.test(credentials)) {
    const message = "the schema registry's credentials must be one line: user:password, or a token";
    throw new CodedError("INVALID_CONFIG", message);
  }
  // For an empty text Node would trust its own list.
  if (ca?.includes("CERTIFICATE-----") === false) {
    throw new CodedError(
      "INVALID_CONFIG",
      "the schema registry's CA file has no certificate in PEM",
    );
  }
  const headers = {
    accept: "application/vnd.schemaregistry.v1+json, application/json",
    "user-agent": "stratalog",
    connection: "close",
    ...(credentials !== undefined && { authorization: authorizationOf(credentials) }),
  };
  return async (query) => {
    const path = pathOf(query);
    if (path === undefined) return unknown(query);
    const address = new URL(url.replace(/\/*$/, path));
    const signal = AbortSignal.timeout(ANSWER_MS_MAX);
    try {
      const options = { headers, signal, ...(ca !== undefined && { ca }) };
      return await answerOf(await requestWithRetry(address, options), query);
    } catch (error) {
      // The code, not the message: viewers of a console need not learn the registry's address.
      const cause = signal.aborted ? `within ${ANSWER_MS_MAX / 1_000} s` : `(${codeOf(error)})`;
      return { problem: `the schema registry does not answer ${cause}`, isUnknown: false };
    }
  };
}

/** Tries twice, because a failure is remembered and leaves many records undecoded. */
async function requestWithRetry(address: URL, options: RequestOptions): Promise<IncomingMessage> {
  const request = (): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      (address.protocol === "https:" ? getTls : get)(address, options, resolve).on("error", reject);
    });
  const first = await request().catch(() => undefined);
  if (first !== undefined && !TRANSIENT_STATUSES.has(first.statusCode ?? 0)) return first;
  first?.destroy();
  await sleep(RETRY_PAUSE_MS, undefined, { signal: options.signal });
  return await request();
}

function authorizationOf(credentials: string): string {
  if (!credentials.includes(":")) return `Bearer ${credentials}`;
  return `Basic ${Buffer.from(credentials).toString("base64")}`;
}

/** Undefined for a subject that could lead to another path, here or in a proxy. */
function pathOf(query: SchemaQuery): string | undefined {
  if ("id" in query) return `/schemas/ids/${query.id}`;
  const { subject, version, includeDeleted = false } = query;
  if (/^$|(?:^|[/\\])\.\.?(?:$|[/\\;])|\p{Surrogate}/u.test(subject)) return undefined;
  // With deleted versions included, "latest" could name one that its owner has withdrawn.
  const search = includeDeleted && version !== "latest" ? "?deleted=true" : "";
  return `/subjects/${encodeURIComponent(subject)}/versions/${version}${search}`;
}

async function answerOf(response: IncomingMessage, query: SchemaQuery): Promise<RegistryAnswer> {
  const { statusCode: status = 0 } = response;
  if (status !== 200) {
    response.destroy();
    if (status === 404) return unknown(query);
    const what = status === 401 || status === 403 ? "refuses the credentials" : "fails";
    return {
      problem: `the schema registry ${what} with HTTP status ${status}`,
      isUnknown: ONE_SCHEMA_STATUSES.has(status),
    };
  }
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    sizeBytes += chunk.length;
    if (sizeBytes > ANSWER_BYTES_MAX) {
      return {
        problem: `${nameOf(query)} has more than ${ANSWER_BYTES_MAX} bytes`,
        isUnknown: true,
      };
    }
    chunks.push(chunk);
  }
  return { body: Buffer.concat(chunks) };
}

function unknown(query: SchemaQuery): RegistryAnswer {
  return { problem: `the schema registry has no ${nameOf(query)}`, isUnknown: true };
}

function nameOf(query: SchemaQuery): string {
  if ("id" in query) return `schema ${query.id}`;
  return `subject ${query.subject}${query.version === "latest" ? "" : ` in version ${query.version}`}`;
}

function codeOf(error: unknown): string {
  return isError(error) && "code" in error ? String(error.code) : "no cause is known";
}
