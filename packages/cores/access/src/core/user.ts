import { holdsToken, type Shaped, shape } from "@stratalog/base";
import { checkGrant, grantShape, isAdministration } from "./grant.ts";
import { quotaShape } from "./quota.ts";
import { checkVerifier, verifierShape } from "./verifier.ts";

/** The user of clients that have not logged in. It can be given rights, but no credentials. */
export const ANONYMOUS_USER = "anonymous";

/** Stands for a name without a user. No user can have it. */
export const UNKNOWN_USER = "(unknown)";

/** Bounds of the access state, which every broker holds in memory and a snapshot holds whole. */
export const ACCESS_LIMITS = {
  users: 10_000,
  grantsPerUser: 1_000,
  tokensPerUser: 20,
  /** Over all users. */
  grantsAndTokens: 100_000,
} as const;

/** The stored form of a token. */
export const tokenShape = shape.exact({
  id: shape.text,
  /** SHA-256 of the token. The token itself is shown once and never stored. */
  hash: shape.text,
  label: shape.text,
  createdMs: shape.integer(0),
  /** Absent: never. */
  expiresMs: shape.optional(shape.integer(0)),
});
export type StoredToken = Shaped<typeof tokenShape>;

/** The stored form of a user. */
export const userShape = shape.exact({
  name: shape.text,
  isEnabled: shape.flag,
  /**
   * The revision at which the user was created, disabled or last given a password. Logins by
   * password remember it, and end when it changes.
   */
  epoch: shape.integer(0),
  /** At most one for each mechanism. */
  verifiers: shape.list(verifierShape),
  tokens: shape.list(tokenShape),
  grants: shape.list(grantShape),
  /** Overrides the default quota, limit by limit. */
  quota: quotaShape,
});
export type User = Shaped<typeof userShape>;

/** A user without rights or credentials. */
export function newUser(name: string, epoch: number): User {
  return { name, isEnabled: true, epoch, verifiers: [], tokens: [], grants: [], quota: {} };
}

/** Whether a user may do everything. */
export function isAdministrator(user: User | undefined): boolean {
  return user !== undefined && user.isEnabled && user.grants.some(isAdministration);
}

/**
 * Why a text cannot name a user; undefined when it can. Issuers and authorities choose names, so
 * only what would not show in a list, or has another meaning, is refused.
 */
export function checkUserName(name: string): string | undefined {
  if (holdsToken(name)) return "a token was given in place of a user's name";
  if (name === "default")
    return `"default" is reserved for the default quota, and cannot be a user's name`;
  if (name === "*" || name === UNKNOWN_USER) return `"${name}" does not identify a single user`;
  if (/^[^\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]{1,255}$/u.test(name) && name === name.trim())
    return undefined;
  return "a user's name has 1 to 255 characters, none of them invisible, and no space at its ends";
}

/** Advice for a name that is a certificate's whole subject, as Kafka's principals are. */
export function commonNameHint(name: string): string | undefined {
  const commonName = /(?:^|, ?)CN=((?:\\.|[^,\\])+)/i.exec(name)?.[1]?.replace(/\\(.)/g, "$1");
  return commonName && `the user of a certificate is its CN alone: ${commonName}`;
}

/** Why a user cannot be stored; undefined when it can. */
export function checkUser({ name, verifiers, tokens, grants }: User): string | undefined {
  const { grantsPerUser, tokensPerUser } = ACCESS_LIMITS;
  if (grants.length > grantsPerUser)
    return `a user has at most ${grantsPerUser} permissions: use prefixes`;
  if (tokens.length > tokensPerUser)
    return `a user has at most ${tokensPerUser} tokens: revoke one`;
  if (tokens.some(({ label }) => !/^\P{Cc}{0,100}$/u.test(label))) {
    return "a token's label has at most 100 characters, and no control characters";
  }
  if (tokens.some(({ label }) => holdsToken(label))) return "a label must not contain a token";
  if (name === ANONYMOUS_USER) {
    if (verifiers.length + tokens.length > 0) return `${name} cannot have a password or token`;
    if (grants.some(isAdministration)) return `${name} cannot be an administrator`;
  }
  const problems = [
    checkUserName(name),
    ...verifiers.map(checkVerifier),
    ...grants.map(checkGrant),
  ];
  return problems.find((problem) => problem !== undefined);
}
