import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { NEEDS, type Operation } from "@stratalog/access";
import type { Principal, Services } from "@stratalog/services";
import { certificatePrincipal } from "../sockets/certificate-principal.ts";
import { clientAddress } from "../sockets/client-address.ts";

/** Prometheus gives a scrape this long by default. */
const PAGE_TIMEOUT_MS = 10_000;

/** What the sender of a request may see, for pages that leave out the rest. */
export interface PageReader {
  mayDescribeTopic(name: string): boolean;
}

/**
 * Checks who sends an HTTP request. The port listens a moment before the services exist, so
 * requests wait for `open`. Refusals are CodedErrors.
 */
export class HttpAuthenticator {
  readonly #services = Promise.withResolvers<Services>();
  /** The principal of each connection's requests without a token. */
  readonly #socketPrincipals = new WeakMap<Socket, Principal>();

  open(services: Services): void {
    this.#services.resolve(services);
  }

  /**
   * The user of a request's token, or else that of its certificate. A token is checked in every
   * request, because a proxy may send those of many users over one connection.
   */
  async admit({ headers, socket }: IncomingMessage, operation: Operation): Promise<Principal> {
    const services = await this.#services.promise;
    const ofSocket = this.#socketPrincipals.get(socket) ?? socketPrincipal(services, socket);
    this.#socketPrincipals.set(socket, ofSocket);
    // A login must work although the client's old token does not.
    if (NEEDS[operation].isPublic) return ofSocket;
    const ofToken = await services.logIns.byHeader(headers.authorization ?? "", ofSocket);
    const principal = ofToken ?? ofSocket;
    services.access.admit(principal, operation);
    return principal;
  }

  /** Like `admit`, for a page that calls no service: also waits for the quota and checks the right. */
  async demand(request: IncomingMessage, operation: Operation, name?: string): Promise<PageReader> {
    const principal = await this.admit(request, operation);
    const { access, quotas } = await this.#services.promise;
    const call = { principal, timeoutMs: PAGE_TIMEOUT_MS, signal: new AbortController().signal };
    await quotas.run(call, operation, () => access.demand(principal, operation, name));
    return { mayDescribeTopic: (topic) => access.allows(principal, "describeTopic", topic) };
  }
}

function socketPrincipal(services: Services, socket: Socket): Principal {
  const isVerified = socket instanceof TLSSocket && socket.authorized;
  const certificate = isVerified ? socket.getPeerCertificate() : undefined;
  const peer = clientAddress(socket);
  return certificatePrincipal(services, certificate, { peer, listener: "http" });
}
