// Generated from proto/stratalog/v1/access.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { UnaryMethod } from "../method.ts";

/**
 * Authentication, users, permissions, tokens and quotas. A call to any service identifies its user
 * by the metadata `authorization: Bearer TOKEN`, or else by the connection's certificate.
 * Except in mode open, calls about other users need an administrator.
 */
export interface AccessService {
  /** Sends the first message of SCRAM (RFC 5802). Needs no authentication. */
  readonly beginLogIn: UnaryMethod<BeginLogInRequest, BeginLogInResponse>;
  /**
   * Sends the proof to the same broker, and gets a token for all brokers. Needs no authentication.
   */
  readonly finishLogIn: UnaryMethod<FinishLogInRequest, FinishLogInResponse>;
  /** Returns the mode, and who the caller is. */
  readonly describeAccess: UnaryMethod<DescribeAccessRequest, DescribeAccessResponse>;
  /** Returns the users that this broker has recently refused or throttled. */
  readonly describeAccessActivity: UnaryMethod<DescribeAccessActivityRequest, DescribeAccessActivityResponse>;
  /** Creates the first administrator of an open cluster, and switches to mode report. */
  readonly initAccess: UnaryMethod<InitAccessRequest, AccessChanged>;
  /** Sets the mode. Switching to enforce always needs an authenticated administrator. */
  readonly setAccessMode: UnaryMethod<SetAccessModeRequest, AccessChanged>;
  /** Returns a page of users. */
  readonly listUsers: UnaryMethod<ListUsersRequest, ListUsersResponse>;
  /** Returns one user. Users may describe themselves. */
  readonly describeUser: UnaryMethod<DescribeUserRequest, DescribeUserResponse>;
  /** Creates or changes a user. Users who authenticated with a password may set a new one. */
  readonly changeUser: UnaryMethod<ChangeUserRequest, AccessChanged>;
  /** Deletes a user with its permissions, tokens and quota. */
  readonly deleteUser: UnaryMethod<DeleteUserRequest, AccessChanged>;
  /** Creates a token. Users who authenticated with a password may create their own. */
  readonly createToken: UnaryMethod<CreateTokenRequest, CreateTokenResponse>;
  /** Revokes a token. Users may revoke their own. */
  readonly revokeToken: UnaryMethod<RevokeTokenRequest, AccessChanged>;
  /** Changes the limits of users who have none of their own. */
  readonly changeDefaultQuota: UnaryMethod<ChangeDefaultQuotaRequest, AccessChanged>;
  /** Checks a change as its own method would, permissions included, and does not make it. */
  readonly validateAccessChange: UnaryMethod<ValidateAccessChangeRequest, AccessChanged>;
}

/** The change is committed, and every reachable broker has it. */
export interface AccessChanged {
}

/** Starts authentication with a password. */
export interface BeginLogInRequest {
  /** "SCRAM-SHA-256" or "SCRAM-SHA-512". */
  readonly mechanism: string;
  /** SCRAM's client-first-message, at most 1,024 characters. */
  readonly clientFirst: string;
}

/** The SCRAM challenge. An unknown user name gets one too, so that names cannot be probed. */
export interface BeginLogInResponse {
  /** Identifies this exchange in FinishLogIn. It can be used once, within a minute. */
  readonly exchangeId: string;
  /** SCRAM's server-first-message. */
  readonly serverFirst: string;
}

/** The proof. */
export interface FinishLogInRequest {
  /** From BeginLogIn. */
  readonly exchangeId: string;
  /** SCRAM's client-final-message, at most 1,024 characters. */
  readonly clientFinal: string;
}

/** A session. */
export interface FinishLogInResponse {
  /** SCRAM's server-final-message, which the client must check. */
  readonly serverFinal: string;
  /** The token for later calls. */
  readonly token: string;
  /** How long the token can be used to start calls. Streams that are open then continue. */
  readonly lifetimeMs: number;
}

/** No parameters. */
export interface DescribeAccessRequest {
}

/** The mode and the caller. */
export interface DescribeAccessResponse {
  /** "open", "report" or "enforce". */
  readonly mode: string;
  /** The caller's user, or "anonymous" if the caller has not authenticated. */
  readonly user: string;
  /** How the caller authenticated: "none", "certificate", "password", "token" or "issuer". */
  readonly credential: string;
  /** The limits of users who have none of their own. */
  readonly defaultQuota: QuotaLimits | null;
}

/** No parameters. */
export interface DescribeAccessActivityRequest {
}

/** What one broker has seen since its start. */
export interface DescribeAccessActivityResponse {
  /** The latest refusals, the newest first; at most 1,000. */
  readonly refusals: readonly AccessRefusal[];
  /** One entry for each user who has connected. */
  readonly usage: readonly UserUsage[];
}

/** The refusals of one user for one reason. */
export interface AccessRefusal {
  /**
   * "denied", "log-in-failed", or "reported", which means that mode enforce would have denied it.
   */
  readonly event: string;
  /** Name of the user; "(unknown)" for a name without one. */
  readonly user: string;
  /** What was missing, for display, such as "read on topic payroll". */
  readonly needs: string;
  /** IP address of the latest client. */
  readonly peer: string;
  /** Time of the latest refusal, in milliseconds since 1970. */
  readonly lastMs: number;
  /** Number of refusals. */
  readonly count: number;
  /** The permission that was missing, as in a grant. Absent when none was. */
  readonly right?: string;
  /** The kind of resource that the permission was missing on, as in a grant. */
  readonly resource?: string;
  /**
   * Name of the resource. Absent for the cluster, and when the permission on any name would
   * suffice.
   */
  readonly name?: string;
  /** True when the client had no valid user. Absent otherwise. */
  readonly needsLogIn?: boolean;
}

/** What one user takes of a broker. */
export interface UserUsage {
  /** Name of the user. */
  readonly user: string;
  /** Open connections, and the recent rates for which the user has a limit. */
  readonly used: QuotaLimits | null;
  /** True when a quota has throttled the user within the last minute. */
  readonly slowed: boolean;
}

/** Limits of a user on each broker. In a change an absent limit stays, and 0 removes one. */
export interface QuotaLimits {
  /** Bytes of record batches appended per second. */
  readonly produce?: number;
  /** Bytes of record batches read per second. */
  readonly fetch?: number;
  /** Calls per second, not counting heartbeats, commits and authentication. */
  readonly requests?: number;
  /** Open connections. */
  readonly connections?: number;
}

/** One permission of a user. */
export interface AccessGrant {
  /** "describe", "read", "write" or "manage". */
  readonly right: string;
  /** "topic", "group", "transaction" or "cluster". */
  readonly resource: string;
  /** A name, a prefix with * at its end, or * alone. Empty for the cluster. */
  readonly pattern: string;
}

/** What is stored of a password (RFC 5802, section 3). The client computes it. */
export interface PasswordVerifier {
  /** "SCRAM-SHA-256" or "SCRAM-SHA-512". */
  readonly mechanism: string;
  /** 1 to 128 bytes in base64. The challenge for an unknown user has 24. */
  readonly salt: string;
  /** Rounds of PBKDF2, 4,096 to 16,384. The challenge for an unknown user has 16,384. */
  readonly iterations: number;
  /** StoredKey in base64. */
  readonly storedKey: string;
  /** ServerKey in base64. */
  readonly serverKey: string;
}

/** The first administrator. */
export interface InitAccessRequest {
  /** Name of a new user. */
  readonly name: string;
  /** Its password; none for a user who logs in by certificate. */
  readonly verifiers: readonly PasswordVerifier[];
}

/** The new mode. */
export interface SetAccessModeRequest {
  /** "open", "report" or "enforce". */
  readonly mode: string;
  /** Allows mode enforce even if the peer port cannot tell brokers from clients. Default false. */
  readonly trustPeerNetwork: boolean;
}

/** A page of users. */
export interface ListUsersRequest {
  /** The last name of the page before; empty for the first page. */
  readonly after: string;
}

/** Users, sorted by name. */
export interface ListUsersResponse {
  /** One page of users, with about 5,000 permissions and tokens in total. */
  readonly users: readonly UserEntry[];
  /** True when more users follow. */
  readonly more: boolean;
}

/** The user to describe. */
export interface DescribeUserRequest {
  /** Empty: the caller. */
  readonly name: string;
}

/** One user. */
export interface DescribeUserResponse {
  /** Always present. */
  readonly user: UserEntry | null;
}

/** A user, without secrets. */
export interface UserEntry {
  /** 1 to 255 visible characters. */
  readonly name: string;
  /** False: the user cannot log in. */
  readonly enabled: boolean;
  /** The mechanisms for which it has a password. */
  readonly mechanisms: readonly string[];
  /** At most 1,000. */
  readonly grants: readonly AccessGrant[];
  /** At most 20. */
  readonly tokens: readonly TokenEntry[];
  /** Its own limits. */
  readonly quota: QuotaLimits | null;
}

/** A token, without its secret. */
export interface TokenEntry {
  /** Names the token in RevokeToken and in audit lines. */
  readonly id: string;
  /** What it is for; at most 100 characters. */
  readonly label: string;
  /** In milliseconds since 1970. */
  readonly createdMs: number;
  /** In milliseconds since 1970; absent: never. */
  readonly expiresMs?: number;
}

/** Changes to one user, which are applied atomically. Revocations are applied before grants. */
export interface ChangeUserRequest {
  /** Name of the user. */
  readonly name: string;
  /** True: the user must be new. False: it must exist, or be "anonymous". */
  readonly create: boolean;
  /** Absent: unchanged. */
  readonly enabled?: boolean;
  /** If there are any, they replace the password, and sessions that used the old one end. */
  readonly verifiers: readonly PasswordVerifier[];
  /** Revokes all permissions. */
  readonly revokeAll: boolean;
  /** Permissions to revoke, written exactly as they were granted. */
  readonly revoked: readonly AccessGrant[];
  /** Permissions to add. */
  readonly granted: readonly AccessGrant[];
  /** Absent: unchanged. */
  readonly quota: QuotaLimits | null;
}

/** The user to delete. */
export interface DeleteUserRequest {
  /** Name of the user. */
  readonly name: string;
}

/** A token to make. */
export interface CreateTokenRequest {
  /** Empty: the caller. */
  readonly user: string;
  /** What it is for; at most 100 characters. */
  readonly label: string;
  /** Up to 100 years; absent: it never expires. */
  readonly lifetimeMs?: number;
}

/** A new token. */
export interface CreateTokenResponse {
  /** The secret. No broker keeps it. */
  readonly token: string;
  /** Always present. */
  readonly entry: TokenEntry | null;
}

/** The token to revoke. */
export interface RevokeTokenRequest {
  /** Its id. */
  readonly id: string;
}

/** A change of the default quota. */
export interface ChangeDefaultQuotaRequest {
  /** The limits to set or remove. */
  readonly quota: QuotaLimits | null;
}

/** A change of users, permissions or the mode to check. */
export interface ValidateAccessChangeRequest {
  /** Which of the fields of this choice is set; absent: none. */
  readonly change?:
    | "initAccess"
    | "setAccessMode"
    | "changeUser"
    | "deleteUser"
    | "revokeToken"
    | "changeDefaultQuota";
  /** As in InitAccess. */
  readonly initAccess?: InitAccessRequest;
  /** As in SetAccessMode. */
  readonly setAccessMode?: SetAccessModeRequest;
  /** As in ChangeUser. */
  readonly changeUser?: ChangeUserRequest;
  /** As in DeleteUser. */
  readonly deleteUser?: DeleteUserRequest;
  /** As in RevokeToken. */
  readonly revokeToken?: RevokeTokenRequest;
  /** As in ChangeDefaultQuota. */
  readonly changeDefaultQuota?: ChangeDefaultQuotaRequest;
}
