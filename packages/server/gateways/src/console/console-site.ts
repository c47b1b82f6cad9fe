import type { IncomingMessage, ServerResponse } from "node:http";
import { NEEDS, type Operation } from "@stratalog/access";
import { ByteBudget, ByteWriter, CodedError } from "@stratalog/base";
import type { Registry } from "@stratalog/schemas";
import { failureStatus } from "../http/failure-status.ts";
import { type Page, plain, refused, type Site } from "../http/http-listener.ts";
import { type HttpPath, isPathOf, PATH_OPERATIONS } from "../http/path-operations.ts";
import type { CallTarget } from "./call-target.ts";
import { ConsoleApi, demandRoom, failureAsJson } from "./console-api.ts";
import { GUARD_HEADERS, refuseForeignCall, refuseHost } from "./request-guard.ts";
import { LOOK_UP_BYTES_MAX, lookUpSchema } from "./schema-look-up.ts";
import { StaticFiles } from "./static-files.ts";

/** Where a console gets its files and answers, and whom it serves. */
export interface ConsoleSiteOptions {
  /** Checks who sends a request, and gives a target with that sender's rights. Throws CodedErrors. */
  readonly admit: (
    request: IncomingMessage,
    operation: Operation,
  ) => CallTarget | Promise<CallTarget>;
  readonly readFile: (name: string) => Promise<Uint8Array>;
  /** Where the schemas of records come from. */
  readonly registry?: Registry | undefined;
  /** Throws unless the sender may read a topic. Default: every admitted sender may. */
  readonly demandRead?: (request: IncomingMessage, topic: string) => Promise<void>;
  /** Host names besides those of loopback, in lower case. */
  readonly hosts: readonly string[];
  /** The address at which browsers reach the console, when a proxy may stand between. */
  readonly url?: string | undefined;
  readonly isReadOnly: boolean;
  /** What the pages call the cluster. Default: the address in the browser. */
  readonly clusterName: string | undefined;
}

const MIB = 1024 * 1024;
/** Room for the largest record as base64. */
export const CONSOLE_BODY_BYTES_MAX = 24 * MIB;
/** Requests and unsent answers of all pages together. */
const MEMORY_BYTES = 128 * MIB;
/** Stands for an answer whose size is not known yet; it also bounds the number of open requests. */
const BATCHES_RESERVE_BYTES = 2 * MIB;
/** Less, because calls may wait for seconds and `ConsoleApi` counts their answers as they come. */
const CALLS_RESERVE_BYTES = 256 * 1024;
/** Room for one message of SCRAM. */
const LOG_IN_BYTES_MAX = 4 * 1024;

/** For each path that takes a POST: what answers it, and the type of its answer. */
const ROUTES = {
  "/api/v1/log-in": { method: "logIn", contentType: "application/json" },
  "/api/v1/calls": { method: "calls", contentType: "application/json" },
  "/api/v1/batches": { method: "batches", contentType: "application/octet-stream" },
  "/api/v1/schemas": { method: "schemas", contentType: "application/octet-stream" },
} as const satisfies { [Path in HttpPath]?: object };

type ApiPath = keyof typeof ROUTES;

/** The web console on an HTTP port: its guards, its files and its API. */
export class ConsoleSite implements Site {
  readonly #options: ConsoleSiteOptions;
  readonly #files: StaticFiles;
  readonly #memory = new ByteBudget(MEMORY_BYTES);
  /** Names that running requests hold, so that a second request for the same work is refused. */

  constructor(options: ConsoleSiteOptions) {
    this.#options = options;
    this.#files = new StaticFiles(options.readFile);
  }

  async answer(path: string, request: IncomingMessage, response: ServerResponse): Promise<Page> {
    const refusal = refuseHost(request.headers, this.#options.hosts);
    const page = refusal ?? (await this.#route(path, request, response));
    // The name is a header so that the login page, whose calls are refused, gets it too.
    const name = { "stratalog-cluster": encodeURIComponent(this.#options.clusterName ?? "") };
    return { ...page, headers: { ...GUARD_HEADERS, ...(!refusal && name), ...page.headers } };
  }

  #route(path: string, request: IncomingMessage, response: ServerResponse): Page | Promise<Page> {
    const { method = "", headers } = request;
    const isCall = isPathOf(ROUTES, path);
    const allowed = isCall ? ["POST"] : ["GET", "HEAD"];
    if (!allowed.includes(method)) {
      return { ...plain(405, `only ${allowed[0]}`), headers: { allow: allowed.join(", ") } };
    }
    if (!isCall) return this.#files.answer(path, headers);
    const refusal = refuseForeignCall(headers, this.#options.url);
    return refusal ?? this.#admit(path, request, response).catch(failurePage);
  }

  /** Answers a call if its size, its sender and the free memory allow it; reads no body before. */
  async #admit(path: ApiPath, request: IncomingMessage, response: ServerResponse): Promise<Page> {
    const operation = PATH_OPERATIONS[path];
    const { isPublic } = NEEDS[operation];
    const userBytesMax = path === "/api/v1/schemas" ? LOOK_UP_BYTES_MAX : CONSOLE_BODY_BYTES_MAX;
    const bytesMax = isPublic ? LOG_IN_BYTES_MAX : userBytesMax;
    const bodyBytes = Number(request.headers["content-length"]);
    if (Number.isNaN(bodyBytes))
      return refused(411, "a call needs a content-length, which a proxy must pass on");
    if (bodyBytes > bytesMax) return refused(413, `a call may have at most ${bytesMax} bytes`);
    const target = await this.#options.admit(request, operation);
    // Clients that have not logged in must not use up the memory of those that have.
    if (isPublic) return await this.#call(path, request, target);
    demandRoom(this.#memory);
    const reserveBytes = path === "/api/v1/calls" ? CALLS_RESERVE_BYTES : BATCHES_RESERVE_BYTES;
    this.#memory.take(bodyBytes + reserveBytes);
    const page = await this.#call(path, request, target).catch(failurePage);
    this.#memory.release(bodyBytes + reserveBytes);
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

  async #call(path: ApiPath, request: IncomingMessage, target: CallTarget): Promise<Page> {
    const { method, contentType } = ROUTES[path];
    if (method === "schemas") {
      const { registry, demandRead } = this.#options;
      const demand = (topic: string) => demandRead?.(request, topic);
      return {
        status: 200,
        contentType,
        body: await lookUpSchema(await bodyOf(request), registry, demand),
      };
    }
    const api = new ConsoleApi({
      target,
      isReadOnly: this.#options.isReadOnly,
      memory: this.#memory,
    });
    return { status: 200, contentType, body: await api[method](await bodyOf(request)) };
  }
}

/** Node ends a body at its content-length. A list of its chunks could take many times as much. */
function bodyOf(request: IncomingMessage): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    // A request that broke while its token was checked emits no further event.
    if (request.destroyed) reject(new CodedError("ABORTED", "the connection has closed"));
    const body = new ByteWriter(Number(request.headers["content-length"]));
    request.on("data", (chunk: Buffer) => body.bytes(chunk));
    request.on("end", () => resolve(body.finish()));
    request.on("error", reject);
  });
}

function failurePage(error: unknown): Page {
  const body = JSON.stringify(failureAsJson(error));
  return { ...failureStatus(CodedError.from(error)), contentType: "application/json", body };
}
