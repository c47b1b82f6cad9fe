import {
  type AccessState,
  ANONYMOUS_USER,
  GrantIndex,
  NEEDS,
  type Operation,
  type User,
  userOf,
} from "@stratalog/access";
import { CodedError, type Time, type Timer } from "@stratalog/base";
import { checkCurrent, checkFormed } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import {
  accessDenied,
  lackOf,
  LOG_IN_LACKING,
  notLoggedIn,
  resourceText,
  tokenExpired,
} from "./access-errors.ts";
import type { AuditLog } from "./audit-log.ts";
import { hasLoggedIn, type Principal } from "./principal.ts";

/** Timers cannot wait for months, so a far expiry is approached in steps. */
const EXPIRY_STEP_MS = 3_600_000;

/** Gets the end of a login. At most one of the methods is called, once. */
export interface LogInListener {
  /** The user is gone or disabled, the credential is void, or a login is required now. */
  onRevoked(error: CodedError): void;
  /** The token has expired; the client may come back with another. */
  onExpired(): void;
}

/**
 * Decides what a principal may do, from this broker's copy of the metadata and the table `NEEDS`.
 * Gateways call `admit` for every request. Services call `demand` before they look a name up, so
 * that a refusal is the same whether the name exists or not.
 */
export class Access {
  readonly #metadata: ClusterMetadata;
  readonly #audit: AuditLog;
  readonly #time: Time;
  readonly #callbacks = new Set<() => void>();
  readonly #indexes = new WeakMap<User, GrantIndex>();
  /** The rights of each principal under `#cachedState`; null: it has no valid user. */
  #rights = new WeakMap<Principal, GrantIndex | null>();
  #cachedState: AccessState | undefined;

  constructor(options: {
    readonly metadata: ClusterMetadata;
    readonly audit: AuditLog;
    readonly time: Time;
  }) {
    this.#metadata = options.metadata;
    this.#audit = options.audit;
    this.#time = options.time;
    let announced = this.#state;
    options.metadata.onChange(() => {
      if (this.#state === announced) return;
      announced = this.#state;
      for (const callback of this.#callbacks) callback();
    });
  }

  /** Throws AUTHENTICATION_FAILED when the operation needs a user and the principal is none. */
  admit(principal: Principal, operation: Operation): void {
    if (NEEDS[operation].isPublic) return;
    this.refuseStranger(principal, operation);
    if (this.#state.mode === "report" && this.#rightsOf(principal) === null) {
      this.#audit.refused("reported", principal, operation, LOG_IN_LACKING);
    }
  }

  /** Throws AUTHENTICATION_FAILED when the principal may do nothing but log in. */
  refuseStranger(principal: Principal, operation: Operation): void {
    if (this.#isExpired(principal)) throw tokenExpired();
    if (!this.isLockedOut(principal)) return;
    checkCurrent(this.#metadata);
    this.#audit.refused("denied", principal, operation, LOG_IN_LACKING);
    throw notLoggedIn(principal);
  }

  /**
   * Throws ACCESS_DENIED when the principal lacks the right for an operation on `name`. A broker
   * that has just started may have outdated rights. It throws a retriable error in place of a
   * denial, and for all that needs `manage` unless the cluster has never had users.
   */
  demand(principal: Principal, operation: Operation, name = ""): void {
    const { mode } = this.#state;
    if (mode !== "open" && !this.#hasRight(principal, operation, name)) {
      if (mode === "enforce") this.deny(principal, operation, name);
      this.#audit.refused("reported", principal, operation, lackOf(operation, name));
    }
    if (NEEDS[operation].right !== "manage") return;
    if (this.#state.revision === 0) checkFormed(this.#metadata);
    else checkCurrent(this.#metadata);
    if (mode !== "open") this.#audit.managed(principal, operation, resourceText(operation, name));
  }

  /** Like `demand`, but returns the error, for answers that have one for each name. */
  refusal(principal: Principal, operation: Operation, name = ""): CodedError | undefined {
    try {
      this.demand(principal, operation, name);
      return undefined;
    } catch (error) {
      return CodedError.from(error);
    }
  }

  /** Audits a denial and throws it, in any mode. */
  deny(principal: Principal, operation: Operation, name = ""): never {
    checkCurrent(this.#metadata);
    this.#audit.refused("denied", principal, operation, lackOf(operation, name));
    throw accessDenied(principal, operation, name);
  }

  /** For lists, which leave out what the caller may not see. Nothing is audited. */
  allows(principal: Principal, operation: Operation, name = ""): boolean {
    return this.#state.mode !== "enforce" || this.#hasRight(principal, operation, name);
  }

  /** Calls back after each change of access. Returns a function that removes the callback. */
  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    return () => void this.#callbacks.delete(callback);
  }

  /**
   * Watches the login of an open stream or connection; returns a function that stops that. A
   * login by password lasts as long as the password, though its session token admits no new calls.
   */
  watch(principal: Principal, listener: LogInListener): () => void {
    let timer: Timer | undefined;
    const stop = (): void => {
      timer?.cancel();
      stopListening();
    };
    const stopListening = this.onChange(() => {
      if (!this.isLockedOut(principal)) return;
      stop();
      listener.onRevoked(notLoggedIn(principal));
    });
    const awaitExpiry = (expiresMs: number): void => {
      const leftMs = Math.max(0, expiresMs - this.#time.clock.wallMs());
      timer = this.#time.timers.after(Math.min(leftMs, EXPIRY_STEP_MS), () => {
        if (!this.#isExpired(principal)) return awaitExpiry(expiresMs);
        stop();
        listener.onExpired();
      });
    };
    const { expiresMs, credential } = principal;
    if (expiresMs !== undefined && credential.type !== "password") awaitExpiry(expiresMs);
    return stop;
  }

  get #state(): AccessState {
    return this.#metadata.image.access;
  }

  #isExpired({ expiresMs }: Principal): boolean {
    return expiresMs !== undefined && expiresMs <= this.#time.clock.wallMs();
  }

  /** A login must be valid in every mode. Other clients need a user only in `enforce`. */
  isLockedOut(principal: Principal): boolean {
    const needsUser = this.#state.mode === "enforce" || hasLoggedIn(principal);
    return needsUser && this.#rightsOf(principal) === null;
  }

  #hasRight(principal: Principal, operation: Operation, name: string): boolean {
    const rights = this.#rightsOf(principal);
    if (rights === null) return false;
    const { right, resource, isOnAnyName } = NEEDS[operation];
    if (right === undefined) return true;
    if (isOnAnyName) return rights.allowsAny(right, resource);
    // For the cluster, `name` only tells the audit line what is done.
    return rights.allows(right, resource, resource === "cluster" ? "" : name);
  }

  #rightsOf(principal: Principal): GrantIndex | null {
    const state = this.#state;
    if (state !== this.#cachedState) {
      this.#cachedState = state;
      this.#rights = new WeakMap();
    }
    let rights = this.#rights.get(principal);
    if (rights === undefined) {
      rights = this.#indexOf(userOf(state, principal));
      this.#rights.set(principal, rights);
    }
    return rights;
  }

  #indexOf(user: User | undefined): GrantIndex | null {
    // A quota for anonymous clients creates their user, which alone must not let them in.
    if (user === undefined || (user.name === ANONYMOUS_USER && user.grants.length === 0))
      return null;
    const index = this.#indexes.get(user) ?? new GrantIndex(user.grants);
    this.#indexes.set(user, index);
    return index;
  }
}
