import { CodedError, isLoopbackUrl, parseRetryAfterMs, SUBCODE } from "@stratalog/base";
import { aFunction, aText, flag, numberFrom, textMatching } from "../core/options/option-kind.ts";
import { type OptionSetOf, takeOptions } from "../core/options/option-check.ts";
import { abortedBy, HttpAttempt, Retries, SILENCE_MS } from "./attempts.ts";
import { Failure, answeredFailure, unanswered, WriteOutcomes } from "./core/failure.ts";
import type { HttpConnectOptions } from "./http-types.ts";
import { webTime } from "./web-time.ts";

const TIMEOUT_MS = 60_000;
/**
 * The `fetch` of Next.js 14 caches responses, even to a POST, and ignores their cache headers.
 * The standard option `cache` would stop that too, but Workers with an old compatibility date
 * refuse it.
 */
const NOT_CACHED = { next: { revalidate: 0 } };
const NO_STREAMS =
  "following needs a fetch whose responses have a ReadableStream as their body, unlike those of " +
  "node-fetch and React Native: pass another one as the option fetch";
const CONNECT_OPTIONS: OptionSetOf<HttpConnectOptions> = {
  owner: "connect over HTTP",
  code: "INVALID_CONFIG",
  rules: {
    url: { kind: aText, isRequired: true, isSecret: true },
    token: {
      kind: textMatching(/^\s*[!-~]+\s*$/, "a token of the cluster, or left out"),
      isSecret: true,
    },
    insecure: { kind: flag },
    timeoutMs: { kind: numberFrom(1) },
    fetch: { kind: aFunction },
  },
};

/** The parameters of a request. Those that are undefined are left out. */
export type GatewayQuery = Readonly<Record<string, string | number | bigint | boolean | undefined>>;

/** A request to a route. */
export interface GatewayRequest {
  /** Below `/v1`. */
  readonly path: string;
  readonly query?: GatewayQuery;
  readonly headers?: Readonly<Record<string, string>>;
  readonly write?: {
    /** The lines of a batch. A deletion or a cancellation has none. */
    readonly lines: readonly string[];
    readonly hasIds: boolean;
    /** The error lists the outcome of each line. */
    readonly isBatch: boolean;
  };
  readonly signal: AbortSignal | undefined;
}

/** Makes requests, and repeats them where that is safe. */
export class GatewayConnection {
  readonly timeoutMs: number;
  readonly #base: string;
  readonly #login: Readonly<Record<string, string>>;
  readonly #fetch: HttpConnectOptions["fetch"];
  #isUrlProven = false;

  constructor(given: HttpConnectOptions) {
    const options = takeOptions(CONNECT_OPTIONS, given);
    const { token, timeoutMs = TIMEOUT_MS } = options;
    this.timeoutMs = timeoutMs;
    this.#base = baseOf(options);
    this.#login = token === undefined ? {} : { authorization: `Bearer ${token.trim()}` };
    this.#fetch = options.fetch;
  }

  /** Makes attempts until one succeeds, and resolves with its JSON. See `ask` for `field`. */
  async call<Answer>(
    request: GatewayRequest,
    field: keyof Answer & string,
    limitMs = this.timeoutMs,
  ): Promise<Answer> {
    const { write, signal } = request;
    const retries = new Retries(limitMs, signal);
    // A write without a body, such as a deletion, has one outcome too.
    const outcomes = new WriteOutcomes(write === undefined ? 0 : write.lines.length || 1);
    const errorFor = (last: CodedError) => outcomes.errorFor(last, write?.isBatch === true);
    while (!signal?.aborted) {
      const startMs = webTime.monotonicMs();
      const answer = await this.ask<Answer>(request, field, Math.min(retries.leftMs, SILENCE_MS));
      if (!(answer instanceof Failure)) return answer;
      outcomes.note(answer);
      if (signal?.aborted) break;
      const isSafe = outcomes.isNothingStored || write?.hasIds === true;
      // Do not start an attempt that cannot finish. Its timeout would turn "not stored" into
      // "outcome unknown".
      const neededMs = write && outcomes.isNothingStored ? webTime.monotonicMs() - startMs : 0;
      if (!isSafe || !(await retries.pause(answer, neededMs))) throw errorFor(answer.error);
    }
    throw errorFor(abortedBy(signal));
  }

  /**
   * Makes one attempt. An answer that lacks `field` did not come from a gateway, and counts as a
   * failure.
   */
  async ask<Answer>(
    request: GatewayRequest,
    field: keyof Answer & string,
    limitMs: number,
  ): Promise<Answer | Failure> {
    // `contentOf` lets Bun repeat a write with ids, which may be refused after it was stored.
    const mayResend = request.write?.hasIds === true && "Bun" in globalThis;
    const attempt = new HttpAttempt(request.signal, mayResend);
    const asking = this.#answerTo<Answer>(request, field, attempt);
    return await attempt.within(limitMs, asking).finally(attempt.end);
  }

  /** Makes one attempt to open a stream of server-sent events. */
  async open(request: GatewayRequest, attempt: HttpAttempt) {
    const headers = { accept: "text/event-stream" };
    const response = await this.#send({ ...request, headers }, attempt);
    const isStream = response.headers.get("content-type")?.startsWith(headers.accept) === true;
    if (!response.ok || !isStream || response.body === null) {
      return this.#refusalIn(response, parsedOrNothing(await response.text()));
    }
    this.#isUrlProven = true;
    const body = response.body as Partial<ReadableStream<Uint8Array>> | undefined;
    return body?.getReader?.() ?? unanswered("INVALID_CONFIG", NO_STREAMS);
  }

  async #answerTo<Answer>(request: GatewayRequest, field: string, attempt: HttpAttempt) {
    const response = await this.#send(request, attempt);
    const body = parsedOrNothing(await response.text());
    attempt.isComplete = true;
    const isAnswer = response.ok && typeof body === "object" && body !== null && field in body;
    this.#isUrlProven ||= isAnswer;
    return isAnswer ? (body as Answer) : this.#refusalIn(response, body);
  }

  #refusalIn({ status, headers }: Response, body: unknown): Failure {
    const failure = answeredFailure(status, body, this.#isUrlProven);
    // Counting from the answer's own date avoids a comparison of two clocks.
    const answeredWallMs = Date.parse(headers.get("date") ?? "");
    failure.retryAfterMs = parseRetryAfterMs(headers.get("retry-after"), answeredWallMs) ?? 0;
    return failure;
  }

  #send({ path, query = {}, headers, write }: GatewayRequest, { signal }: HttpAttempt) {
    const search = new URLSearchParams();
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) search.set(name, String(value));
    }
    // Workers refuse a `fetch` that is called as a method of another object.
    const send = this.#fetch ?? fetch;
    const type = write && { "content-type": "application/x-ndjson" };
    return send(`${this.#base}/v1${path}?${search.toString()}`.replace(/\?$/, ""), {
      ...NOT_CACHED,
      ...(write && { method: "POST", ...contentOf(write) }),
      headers: { ...this.#login, ...type, ...headers },
      // A redirect could take the token elsewhere, or turn a write into a read.
      redirect: "manual",
      signal,
    });
  }
}

/**
 * If a reused connection breaks, Bun 1.3 and Deno 2.9 send the request again, which stores a write
 * without ids twice. In Bun, `keepalive: false` selects a new connection, and other runtimes have
 * that value as their default. Deno sends a Blob as a stream, which it cannot repeat.
 */
function contentOf({ lines, hasIds }: NonNullable<GatewayRequest["write"]>): RequestInit {
  const text = lines.join("\n");
  if (hasIds) return { body: text };
  return { body: "Deno" in globalThis ? new Blob([text]) : text, keepalive: false };
}

/** The JSON in a text, which from a proxy is often a page. */
export function parsedOrNothing(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // `JSON.parse` throws only for malformed text.
    return undefined;
  }
}

function baseOf({ url, token, insecure }: HttpConnectOptions): string {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  const base = `${parsed?.origin}${parsed?.pathname}`;
  if (parsed?.href !== base || !/^https?:/.test(base)) {
    const form = 'such as "https://log.example.com", without a password or a query';
    throw new CodedError("INVALID_CONFIG", `connect: url must be the gateway's address, ${form}`);
  }
  const isPlain = parsed.protocol === "http:" && !isLoopbackUrl(parsed);
  if (token !== undefined && isPlain && insecure !== true) {
    const message = `connect: ${parsed.origin} would get the token unencrypted: use https, or set insecure`;
    const details = { subcode: SUBCODE.unencryptedLogIn };
    throw new CodedError("INVALID_CONFIG", message, { details });
  }
  return base.replace(/\/+$/, "");
}
