import { ANONYMOUS_USER, type Identity } from "@stratalog/access";

/** Where a client connects. */
export interface ClientOrigin {
  /** The client's IP address. */
  readonly peer: string;
  readonly listener: string;
}

/** The caller of a service. A gateway keeps one object per login: `Access` caches rights by it. */
export interface Principal extends Identity, ClientOrigin {
  /** When its token expires, in milliseconds since 1970. Undefined: never. */
  readonly expiresMs?: number | undefined;
}

/** A client that has not logged in. */
export function anonymousAt({ peer, listener }: ClientOrigin): Principal {
  return { user: ANONYMOUS_USER, credential: { type: "none" }, peer, listener };
}

/** A caller in the broker's own process that has not logged in. */
export const ANONYMOUS: Principal = anonymousAt({ peer: "", listener: "local" });

/** Whether the client chose to log in. A certificate may be there for the sake of TLS alone. */
export function hasLoggedIn({ credential }: Principal): boolean {
  return credential.type !== "none" && credential.type !== "certificate";
}
