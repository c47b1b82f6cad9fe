import type { Http2Session } from "node:http2";
import type { Socket } from "node:net";
import type { ServerUnaryCall } from "@grpc/grpc-js";
import { CodedError, type Timers } from "@stratalog/base";
import { CLUSTER_HEADER } from "@stratalog/protocol";
import { anonymousAt, type Principal, type Services } from "@stratalog/services";
import { clientAddress } from "../sockets/client-address.ts";
import type { CallEnvironment } from "./call-environment.ts";
import { asksForIdentity, checkCluster } from "./methods/cluster-identity.ts";
import { clientNames } from "./relay/relayed-client.ts";
import { LAST_ANSWERS_MS } from "./run-call.ts";

/** Tokens that one connection recognises by their text. Any other is checked again. */
const KNOWN_TOKENS_MAX = 256;

/** The properties of a call that say who makes it. */
export type IdentifiedCall = Pick<ServerUnaryCall<unknown, unknown>, "metadata"> & {
  readonly request?: unknown;
};

/** Finds the principal of a call. Fails with a CodedError. */
export type Identify = (call: IdentifiedCall) => Principal | Promise<Principal>;

/** The principal of a connection before any login: its client's certificate, or anonymous. */
function socketPrincipal({ services, listener }: CallEnvironment, socket: Socket): Principal {
  const [names, origin] = [clientNames(socket), { peer: clientAddress(socket), listener }];
  return names === undefined ? anonymousAt(origin) : services.logIns.byCertificate(names, origin);
}

/** The principals of the connections of one listener. */
export class ConnectionPrincipals {
  readonly #environment: CallEnvironment;
  readonly #connections = new WeakMap<object, Connection>();

  constructor(environment: CallEnvironment) {
    this.#environment = environment;
  }

  /** For the steps of a login, which must work although the client's old token does not. */
  readonly withoutToken: Identify = (call) => this.#connectionOf(call).ofSocket;

  /** The user of the call's token, or else that of the connection's certificate. */
  readonly withToken: Identify = (call) =>
    asksForIdentity(call.request)
      ? this.withoutToken(call)
      : this.withHeader(call, String(call.metadata.get("authorization")[0] ?? ""));

  /** The same for an `authorization` header that came in a message of the call. */
  withHeader(call: IdentifiedCall, header: string): Principal | Promise<Principal> {
    return this.#connectionOf(call).identify(header);
  }

  #connectionOf(call: IdentifiedCall): Connection {
    const { services, guards } = this.#environment;
    // Every kind of call passes here first, so one for another cluster has no effect at all.
    for (const id of call.metadata.get(CLUSTER_HEADER)) checkCluster(services, String(id));
    // A guard's key for its connection is the HTTP/2 session.
    return this.of(guards.of(call.metadata).connection as Http2Session | undefined);
  }

  /** Who is on a connection. Throws ABORTED if it has closed. */
  of(session: Http2Session | undefined): Connection {
    if (session === undefined || session.destroyed) throw closed();
    return this.#connections.getOrInsertComputed(session, () => {
      const ofSocket = socketPrincipal(this.#environment, session.socket);
      return new Connection(this.#environment, session, ofSocket);
    });
  }
}

/** A user for whom a connection counts, with the login of that user's latest call. */
interface Member {
  readonly principal: Principal;
  readonly releaseQuota: () => void;
  readonly stopWatching: () => void;
}

/**
 * Who is on one connection. Each call acts as the user of its own token, and the connection counts
 * once towards the quota of each user. While it has had only one user, it closes when that user's
 * login is revoked or quota is full. Once it is shared, as by a proxy, only that user's calls fail.
 */
class Connection {
  /** The principal of calls without a token. */
  readonly ofSocket: Principal;
  readonly #services: Services;
  readonly #timers: Timers;
  readonly #session: Http2Session;
  /** By `authorization` header, oldest first. */
  readonly #tokens = new Map<string, Principal>();
  /** By user name. */
  readonly #members = new Map<string, Member>();
  #firstUser: string | undefined;
  #isShared = false;
  #isClosing = false;

  constructor({ services, timers }: CallEnvironment, session: Http2Session, ofSocket: Principal) {
    this.#services = services;
    this.#timers = timers;
    this.#session = session;
    this.ofSocket = ofSocket;
    session.once("close", () => {
      for (const user of this.#members.keys()) this.#leave(user);
    });
  }

  get isShared(): boolean {
    return this.#isShared;
  }

  /** The principal of a call that this broker serves. */
  identify(header: string): Principal | Promise<Principal> {
    const found = this.authenticate(header);
    return found instanceof Promise ? found.then((one) => this.#join(one)) : this.#join(found);
  }

  /** The principal of a call, without counting the connection towards its quota. */
  authenticate(header: string): Principal | Promise<Principal> {
    const { access, logIns } = this.#services;
    if (header === "") return this.#noteUser(this.ofSocket);
    const known = this.#tokens.get(header);
    if (known !== undefined && !access.isLockedOut(known)) return known;
    return logIns.byHeader(header, this.ofSocket).then((principal) => {
      if (principal !== undefined) this.#tokens.set(header, principal);
      const [oldest = ""] = this.#tokens.keys();
      if (this.#tokens.size > KNOWN_TOKENS_MAX) this.#tokens.delete(oldest);
      return this.#noteUser(principal ?? this.ofSocket);
    });
  }

  #noteUser(principal: Principal): Principal {
    if (this.#services.access.isLockedOut(principal)) return principal;
    this.#firstUser ??= principal.user;
    this.#isShared ||= principal.user !== this.#firstUser;
    return principal;
  }

  #join(principal: Principal): Principal {
    const { access } = this.#services;
    const { user } = principal;
    const member = this.#members.get(user);
    if (member?.principal === principal) return principal;
    if (this.#session.destroyed) throw closed();
    // A stranger's call will be refused, and must not close the connection of a user.
    if (this.#firstUser !== undefined && access.isLockedOut(principal)) return principal;
    const releaseQuota = member?.releaseQuota ?? this.#countFor(principal);
    member?.stopWatching();
    // A client that logs in stops counting as the user that it was before.
    const before = this.#members.get(this.ofSocket.user)?.principal;
    if (member === undefined && this.#members.size === 1 && before === this.ofSocket) {
      this.#leave(before.user);
    }
    const stopWatching = access.watch(principal, {
      // Streams and running calls end by their own watch.
      onRevoked: () => this.#dismiss(user),
      onExpired: () => {},
    });
    this.#members.set(user, { principal, releaseQuota, stopWatching });
    return principal;
  }

  #leave(user: string): void {
    const member = this.#members.get(user);
    this.#members.delete(user);
    member?.releaseQuota();
    member?.stopWatching();
  }

  #hasOthersThan(user: string): boolean {
    return this.#isShared || (this.#firstUser ?? user) !== user;
  }

  /** Ends a user's part in the connection, and the connection too if it has no other user. */
  #dismiss(user: string): void {
    if (this.#hasOthersThan(user)) return this.#leave(user);
    if (this.#isClosing) return;
    this.#isClosing = true;
    // A client can keep its side of a stream open, and with it the connection, until it is cut.
    const timer = this.#timers.after(LAST_ANSWERS_MS, () => {
      // The first call of another user may have been on its way.
      if (!this.#hasOthersThan(user)) this.#session.destroy();
    });
    this.#session.once("close", () => timer.cancel());
    this.#session.close();
  }

  #countFor(principal: Principal): () => void {
    try {
      return this.#services.quotas.connect(principal);
    } catch (error) {
      this.#dismiss(principal.user);
      throw error;
    }
  }
}

function closed(): CodedError {
  return new CodedError("ABORTED", "the connection has closed");
}
