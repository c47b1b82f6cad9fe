import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { type Clock, CodedError, type Logger, RefusalLog } from "@stratalog/base";
import { foreignHostIn } from "@stratalog/gateways";
import { methodsOf, parametersOf, routeOf } from "../core/match-route.ts";
import { openApiDocument } from "../core/openapi.ts";
import { badRequest, problemOf, quotedInput } from "../core/problem.ts";
import { serverEvent } from "../core/record-json.ts";
import { bearerTokenOf } from "../core/request-headers.ts";
import { API_ROUTES, type CLUSTER_ROUTES, type RouteName } from "../core/routes.ts";
import { readEvents } from "./event-reads.ts";
import { appendEvent, appendEvents, deleteEntity } from "./event-writes.ts";
import type { Exchange } from "./exchange.ts";
import type { GatewayMetrics } from "./gateway-metrics.ts";
import { addJob, addJobs, cancelJob, getJob } from "./job-routes.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import { readRecords, sendRecord, sendRecords } from "./record-routes.ts";
import type { RouteCall, RouteHandler } from "./route-call.ts";
import type { TokenClient } from "./token-client.ts";
import type { TokenClients } from "./token-clients.ts";

type ClusterRoute = keyof typeof CLUSTER_ROUTES;

const HANDLERS: { readonly [Name in ClusterRoute]: RouteHandler<Name> } = {
  sendRecord,
  sendRecords,
  readRecords,
  appendEvent,
  appendEvents,
  deleteEntity,
  readEvents,
  addJob,
  addJobs,
  getJob,
  cancelJob,
};

const JSON_TYPE = "application/json";

/** What answers the requests. */
export interface RequestHandlerOptions {
  readonly clients: TokenClients;
  readonly memory: MemoryBudget;
  readonly metrics: GatewayMetrics;
  /** The names, besides those of loopback, under which a cluster without access control is served. */
  readonly hosts: readonly string[];
  readonly needsToken: boolean;
  readonly guardsOpenCluster: boolean;
  readonly logger: Logger;
  readonly clock: Clock;
}

/** Checks each request, gives it to its route, and turns a failure into an answer. */
export class RequestHandler {
  readonly #options: RequestHandlerOptions;
  readonly #failures: RefusalLog;
  #document: string | undefined;

  constructor(options: RequestHandlerOptions) {
    this.#options = options;
    this.#failures = new RefusalLog(options.logger, options.clock);
  }

  /** Answers a request. It never rejects. */
  async handle(exchange: Exchange): Promise<void> {
    const { clock, metrics } = this.#options;
    const { method = "", url = "", headers } = exchange.request;
    const pathEnd = url.includes("?") ? url.indexOf("?") : url.length;
    const path = url.slice(0, pathEnd);
    const startMs = clock.monotonicMs();
    let route: RouteName | undefined;
    let status = 200;
    try {
      route = routeOf(method, path);
      if (exchange.interruption !== undefined) throw exchange.interruption;
      refuseWebPage(headers);
      await this.#answer(route, parametersOf(route, path, url.slice(pathEnd + 1)), exchange);
    } catch (error) {
      status = this.#fail(exchange, CodedError.from(error), { route, path });
    }
    const writeMs = exchange.kind === "read" ? undefined : clock.monotonicMs() - startMs;
    metrics.count(route ?? "none", status, writeMs);
  }

  async #answer(route: RouteName, parameters: unknown, exchange: Exchange): Promise<void> {
    if (route === "health") return exchange.answer(200, "text/plain; charset=utf-8", "ok\n");
    if (route === "metrics") {
      return exchange.answer(200, "text/plain; version=0.0.4", await this.#options.metrics.text());
    }
    if (route === "openApi") {
      this.#document ??= JSON.stringify(openApiDocument());
      return exchange.answer(200, JSON_TYPE, this.#document);
    }
    return await this.#callCluster(route, parameters, exchange);
  }

  async #callCluster(route: ClusterRoute, parameters: unknown, exchange: Exchange): Promise<void> {
    const { clients, memory, hosts, needsToken, guardsOpenCluster } = this.#options;
    const { authorization, host } = exchange.request.headers;
    const token = bearerTokenOf(authorization);
    if (token === undefined && needsToken) {
      const message = "this gateway has a client certificate, so every request needs a token";
      throw new CodedError("AUTHENTICATION_FAILED", message);
    }
    const isWrite = API_ROUTES[route].method === "POST";
    if (isWrite) exchange.checkBody();
    // Only a body can hold memory for long without a call that the brokers would refuse.
    const readsBody = "body" in API_ROUTES[route] || (isWrite && exchange.isChunked);
    const need = readsBody ? "write" : "connect";
    if (!clients.hasAccepted(token, need)) {
      await memory.whileUnchecked(exchange.unreadBytesMax, () => clients.check(token, need));
    }
    const lease = memory.lease(isWrite ? "write" : "read");
    const work = clients
      .use(token, async (client) => {
        if (token === undefined && guardsOpenCluster) await refuseInOpenMode(client);
        const foreignHost = foreignHostIn(host, hosts);
        if (foreignHost !== undefined) await refuseWithoutAccessControl(client, foreignHost);
        // The route's own schema has checked the parameters.
        const call = { parameters, client, exchange, lease } as RouteCall<never>;
        return await HANDLERS[route](call);
      })
      .finally(() => exchange.whenClosed(() => lease.release()));
    const body = await exchange.unlessOverdue(work);
    if (body !== undefined) exchange.answer(200, JSON_TYPE, body);
  }

  /** Returns the status. The log gets no query, because keys may be personal data. */
  #fail(
    exchange: Exchange,
    error: CodedError,
    { route, path }: { readonly route: RouteName | undefined; readonly path: string },
  ): number {
    const problem = problemOf(error, exchange.kind);
    const { status, code, detail } = problem;
    if (status >= 500) {
      const cause = status === 500 ? { err: error.cause ?? error } : { reason: detail };
      this.#failures.warn(
        `${route} ${code}`,
        { route, status, code, ...cause },
        "a request failed",
      );
    }
    const json = JSON.stringify(problem);
    if (exchange.response.headersSent) exchange.end(serverEvent({ name: "problem", json }));
    else exchange.answer(status, "application/problem+json", json, headersFor(status, path));
    return status;
  }
}

function headersFor(status: number, path: string): OutgoingHttpHeaders {
  if (status === 401) return { "www-authenticate": "Bearer" };
  if (status === 405) return { allow: methodsOf(path) };
  return status === 429 || status === 503 ? { "retry-after": "1" } : {};
}

/** A page may POST to any address without asking. Servers and functions send neither header. */
function refuseWebPage({ origin, "sec-fetch-site": site = "none" }: IncomingHttpHeaders): void {
  if (origin === undefined && (site === "none" || site === "same-origin")) return;
  const advice = "call it from your server, and do not pass on Origin or Sec-Fetch-Site";
  throw badRequest(`web pages may not use the gateway: ${advice}`, 403);
}

/** Brokers that only this machine reaches may be open, and the gateway must not pass that on. */
async function refuseInOpenMode(client: TokenClient): Promise<void> {
  if ((await client.access()).mode !== "open") return;
  throw new CodedError(
    "AUTHENTICATION_FAILED",
    "other machines can reach this gateway, and its cluster has no access control: run " +
      "`strata access init`, or start the gateway with --insecure to serve everyone",
  );
}

/** After DNS rebinding, a foreign page reads without an `Origin`, but it has no token. */
async function refuseWithoutAccessControl(client: TokenClient, host: string): Promise<void> {
  if ((await client.access()).mode === "enforce") return;
  const message =
    `the gateway is not served under the name ${quotedInput(host)}, because the cluster has no ` +
    "access control: start the gateway with --allow-host and that name";
  throw badRequest(message, 421);
}
