import type { DryRunOptions } from "../../core/options/dry-run.ts";

/** One right of a user. Each includes `describe`; `manage` of the cluster includes everything. */
export interface UserGrant {
  readonly right: "describe" | "read" | "write" | "manage";
  readonly resource: "topic" | "group" | "transaction" | "cluster";
  /** A name, `prefix*` or `*`. Empty or absent for the cluster. */
  readonly pattern?: string;
}

/** Limits of a user on each broker. In a change, an absent limit stays and 0 removes one. */
export interface UserQuota {
  /** Bytes per second. */
  readonly produce?: number;
  /** Bytes per second. */
  readonly fetch?: number;
  /** Calls per second. */
  readonly requests?: number;
  readonly connections?: number;
}

/** The cluster's mode, and who the client is. */
export interface AccessDescription {
  /** "report" allows everything as "open" does, and records what "enforce" would refuse. */
  readonly mode: "open" | "report" | "enforce";
  /** "anonymous" without a log-in. */
  readonly user: string;
  /** How the client proved it: "none", "certificate", "password", "token" or "issuer". */
  readonly credential: string;
  /** The limits of users who have none of their own. */
  readonly defaultQuota: UserQuota;
}

/** A user to create. */
export interface NewUser extends DryRunOptions {
  readonly name: string;
  /** Absent for a user who logs in by certificate or token. Only its SCRAM verifiers are sent. */
  readonly password?: string | undefined;
  readonly grants?: readonly UserGrant[];
}

/** A user, without secrets. */
export interface UserDescription {
  readonly name: string;
  readonly isEnabled: boolean;
  /** The SCRAM mechanisms for which it has a password. */
  readonly mechanisms: readonly string[];
  readonly grants: readonly Required<UserGrant>[];
  readonly tokens: readonly TokenDescription[];
  readonly quota: UserQuota;
}

/** A token to create. */
export interface NewToken {
  /** Default: the client's user. */
  readonly user?: string | undefined;
  /** What it is for; at most 100 characters. */
  readonly label?: string | undefined;
  /** Default: it never expires. */
  readonly lifetimeMs?: number | undefined;
}

/** A token, without its secret. Times are in milliseconds since 1970. */
export interface TokenDescription {
  readonly id: string;
  readonly label: string;
  readonly createdMs: number;
  /** Undefined: never. */
  readonly expiresMs: number | undefined;
}

/** A new token. No broker keeps the secret, so it cannot be shown again. */
export interface CreatedToken extends TokenDescription {
  readonly token: string;
}

/** The refusals of one user for one reason. */
export interface AccessRefusal {
  /** "denied", "log-in-failed", or "reported": mode enforce would have denied it. */
  readonly event: string;
  readonly user: string;
  /** What was missing, for people, such as "read on topic payroll". */
  readonly needs: string;
  /** The missing right and its kind of resource, as in a grant. Brokers before 0.3.0 send neither. */
  readonly right?: string;
  readonly resource?: string;
  /** Name of the resource. Absent for the cluster, and when the right on any name would do. */
  readonly name?: string;
  /** True when the client had no valid user. Brokers before 0.3.0 do not send it. */
  readonly needsLogIn?: boolean;
  readonly count: number;
  /** Client address and time, in milliseconds since 1970, of the latest one. */
  readonly peer: string;
  readonly lastMs: number;
}

/** What one user takes of one broker. */
export interface UsageOnBroker {
  readonly brokerId: number;
  readonly user: string;
  /** Open connections, and those rates of the last seconds that have a limit. */
  readonly used: UserQuota;
  /** Whether a quota has slowed the user within the last minute. */
  readonly isSlowed: boolean;
}

/** What the brokers have seen, each since its start. */
export interface AccessActivity {
  /** Summed over the brokers, the newest first. */
  readonly refusals: readonly AccessRefusal[];
  readonly usage: readonly UsageOnBroker[];
  /** Brokers whose part is missing, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
}
