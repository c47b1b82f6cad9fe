import type { IncomingMessage, ServerResponse } from "node:http";
import { TLSSocket } from "node:tls";
import { ByteBudget, CodedError } from "@stratalog/base";
import { type Page, plain, type Site } from "../http/http-listener.ts";
import type { CallTarget, HttpCredentials } from "./call-target.ts";
import { ConsoleApi, failureAsJson } from "./console-api.ts";
import { GUARD_HEADERS, refuseForeignCall, refuseHost } from "./request-guard.ts";
import { StaticFiles } from "./static-files.ts";

/** Where a console gets its files and answers, and whom it serves. */
export interface ConsoleSiteOptions {
  readonly target: CallTarget;
  readonly readFile: (name: string) => Promise<Uint8Array>;
  /** Host names besides those of loopback, in lower case. */
  readonly hosts: readonly string[];
  readonly isReadOnly: boolean;
}

const MIB = 1024 * 1024;
/** Room for the largest record as base64. */
export const CONSOLE_BODY_BYTES_MAX = 24 * MIB;
/** Requests and unsent answers of all pages together. */
const MEMORY_BYTES = 128 * MIB;
/** Stands for an answer whose size is not known yet; it also bounds the number of open requests. */
const ANSWER_RESERVE_BYTES = 2 * MIB;
const CALLS_PATH = "/api/v1/calls";
const BATCHES_PATH = "/api/v1/batches";

/**
 * The web console on an HTTP port: its guards, its files and its two requests. Created by
 * `BrokerConsole` (broker) and `runConsole` (cli).
 */
export class ConsoleSite implements Site {
  readonly #hosts: readonly string[];
  readonly #files: StaticFiles;
  readonly #api: ConsoleApi;
  readonly #memory = new ByteBudget(MEMORY_BYTES);

  constructor(options: ConsoleSiteOptions) {
    this.#hosts = options.hosts;
    this.#files = new StaticFiles(options.readFile);
    this.#api = new ConsoleApi(options);
  }

  async answer(path: string, request: IncomingMessage, response: ServerResponse): Promise<Page> {
    const refusal = refuseHost(request.headers, this.#hosts);
    const page = refusal ?? (await this.#route(path, request, response));
    return { ...page, headers: { ...GUARD_HEADERS, ...page.headers } };
  }

  #route(path: string, request: IncomingMessage, response: ServerResponse): Page | Promise<Page> {
    const { method = "", headers } = request;
    const isCall = path === CALLS_PATH || path === BATCHES_PATH;
    const allowed = isCall ? ["POST"] : ["GET", "HEAD"];
    if (!allowed.includes(method)) {
      return { ...plain(405, `only ${allowed[0]}`), headers: { allow: allowed.join(", ") } };
    }
    if (!isCall) return this.#files.answer(path, headers);
    return refuseForeignCall(headers) ?? this.#admit(path, request, response);
  }

  /** Answers a call if there is memory for it, which it holds until its answer has left. */
  async #admit(path: string, request: IncomingMessage, response: ServerResponse): Promise<Page> {
    const bodyBytes = Number(request.headers["content-length"]);
    if (Number.isNaN(bodyBytes)) return plain(411, "a call needs a content-length");
    if (bodyBytes > CONSOLE_BODY_BYTES_MAX) {
      return plain(413, `a call may have ${CONSOLE_BODY_BYTES_MAX} bytes`);
    }
    if (this.#memory.isExhausted) {
      return failurePage(new CodedError("THROTTLED", "the console is busy; try again"));
    }
    this.#memory.take(bodyBytes + ANSWER_RESERVE_BYTES);
    const page = await this.#call(path, request).catch(failurePage);
    this.#memory.release(bodyBytes + ANSWER_RESERVE_BYTES);
    this.#holdUntilSent(page.body.length, request, response);
    return page;
  }

  #holdUntilSent(sizeBytes: number, { socket }: IncomingMessage, response: ServerResponse): void {
    if (socket.destroyed) return;
    // A response that waits behind another one gets no event when its connection breaks.
    const release = (): void => {
      socket.off("close", release);
      response.off("finish", release);
      this.#memory.release(sizeBytes);
    };
    this.#memory.take(sizeBytes);
    socket.on("close", release);
    response.on("finish", release);
  }

  async #call(path: string, request: IncomingMessage): Promise<Page> {
    const credentials = credentialsOf(request);
    const sent = await bodyOf(request);
    if (path === CALLS_PATH) {
      const body = await this.#api.calls(sent, credentials);
      return { status: 200, contentType: "application/json", body };
    }
    const body = await this.#api.batches(sent, credentials);
    return { status: 200, contentType: "application/octet-stream", body };
  }
}

function credentialsOf({ headers, socket }: IncomingMessage): HttpCredentials {
  const isVerified = socket instanceof TLSSocket && socket.authorized;
  const subject = isVerified ? socket.getPeerX509Certificate()?.subject : undefined;
  return { authorization: headers.authorization, subject };
}

/** Node ends a body at its content-length, which bounds the chunks. */
function bodyOf(request: IncomingMessage): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => resolve(Buffer.concat(chunks)));
    request.on("error", reject);
  });
}

function failurePage(error: unknown): Page {
  const status = CodedError.from(error).retriable ? 503 : 400;
  return { status, contentType: "application/json", body: JSON.stringify(failureAsJson(error)) };
}
