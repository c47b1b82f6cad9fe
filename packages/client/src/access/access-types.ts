import type { DryRunOptions } from "../core/options/dry-run.ts";

/** One permission of a user. */
export interface UserGrant {
  /**
   * What the user may do. Every permission includes "describe", and "manage" on the cluster
   * includes everything.
   */
  readonly right: "describe" | "read" | "write" | "manage";
  /** The kind of resource that the permission applies to. */
  readonly resource: "topic" | "group" | "transaction" | "cluster";
  /**
   * Which resources it applies to: an exact name, `prefix*` or `*`. Leave it out for the cluster.
   */
  readonly pattern?: string;
}

/**
 * The limits of a user on each broker. In a change, a missing limit stays as it is, and 0 removes
 * it.
 */
export interface UserQuota {
  /** The maximum rate of produced bytes per second. */
  readonly produce?: number;
  /** The maximum rate of fetched bytes per second. */
  readonly fetch?: number;
  /** The maximum number of requests per second. */
  readonly requests?: number;
  /** The maximum number of open connections. */
  readonly connections?: number;
}

/** The cluster's access mode, and the user that the client is authenticated as. */
export interface AccessDescription {
  /** "open" allows everything. "report" does too, but records what "enforce" would deny. */
  readonly mode: "open" | "report" | "enforce";
  /** The client's user name, or "anonymous" if it has not authenticated. */
  readonly user: string;
  /** How the client authenticated: "none", "certificate", "password", "token" or "issuer". */
  readonly credential: string;
  /** The quota for users who have none of their own. */
  readonly defaultQuota: UserQuota;
}

/** A user to create. */
export interface NewUser extends DryRunOptions {
  /** The user name. */
  readonly name: string;
  /**
   * The password. Leave it out for a user who authenticates with a certificate or token. Only SCRAM
   * verifiers are sent to the brokers, not the password itself.
   */
  readonly password?: string | undefined;
  /** The user's initial permissions. */
  readonly grants?: readonly UserGrant[];
}

/** A user, without secrets. */
export interface UserDescription {
  /** The user name. */
  readonly name: string;
  /** False if the user is disabled. */
  readonly isEnabled: boolean;
  /** The SCRAM mechanisms for which the user has a password. */
  readonly mechanisms: readonly string[];
  /** The user's permissions. */
  readonly grants: readonly Required<UserGrant>[];
  /** The user's tokens. */
  readonly tokens: readonly TokenDescription[];
  /** The user's quota. */
  readonly quota: UserQuota;
}

/** A token to create. */
export interface NewToken {
  /** The user that the token authenticates as. Default: the client's own user. */
  readonly user?: string;
  /** A note on what the token is for, of at most 100 characters. */
  readonly label?: string | undefined;
  /** How long the token is valid, in milliseconds. Default: it never expires. */
  readonly lifetimeMs?: number | undefined;
}

/** A token, without its secret. */
export interface TokenDescription {
  /** The id to pass to `revokeToken`. */
  readonly id: string;
  /** The note on what the token is for. */
  readonly label: string;
  /** When the token was created, in milliseconds since 1970. */
  readonly createdMs: number;
  /** When the token expires, in milliseconds since 1970, or undefined if it never does. */
  readonly expiresMs: number | undefined;
}

/** A newly created token, including its secret. */
export interface CreatedToken extends TokenDescription {
  /**
   * The secret to pass as `auth.token`. The brokers do not store it, so it cannot be shown again.
   */
  readonly token: string;
}

/** The requests of one user that were denied for the same reason. */
export interface AccessRefusal {
  /**
   * "denied", "log-in-failed", or "reported" for a request that "enforce" mode would have denied.
   */
  readonly event: string;
  /** The user name. */
  readonly user: string;
  /** What was missing, in readable form, such as "read on topic payroll". */
  readonly needs: string;
  /** The missing permission, as in {@link UserGrant}. */
  readonly right?: string;
  /** The kind of resource, as in {@link UserGrant}. */
  readonly resource?: string;
  /**
   * The name of the resource. It is absent for the cluster, and if a permission on any name would
   * do.
   */
  readonly name?: string;
  /** True if the client was not authenticated as a valid user. */
  readonly needsLogIn?: boolean;
  /** How many times this has happened. */
  readonly count: number;
  /** The client address of the latest occurrence. */
  readonly peer: string;
  /** The time of the latest occurrence, in milliseconds since 1970. */
  readonly lastMs: number;
}

/** How much one user is using one broker. */
export interface UsageOnBroker {
  /** The id of the broker. */
  readonly brokerId: number;
  /** The user name. */
  readonly user: string;
  /** The open connections, and the recent rates for which the user has a limit. */
  readonly used: UserQuota;
  /** True if a quota has throttled the user within the last minute. */
  readonly isSlowed: boolean;
}

/** The denied requests and the usage that each broker has seen since it started. */
export interface AccessActivity {
  /** The denied requests, added up over all brokers, newest first. */
  readonly refusals: readonly AccessRefusal[];
  /** The usage of each user on each broker. */
  readonly usage: readonly UsageOnBroker[];
  /** The brokers that did not respond, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
}
