// A token is its prefix and, in base64url, three fields with a space between them:
//   slt_  user, id, 256 random bits     made by `strata token create`, stored as a hash
//   sls_  user, expiry, signature       a session: made by a login with a password, not stored
// The prefixes let scanners for leaked secrets recognise them.
import type { Random } from "@stratalog/base";
import type { AccessState } from "../core/access-state.ts";
import type { Identity } from "../core/identity.ts";
import { digest, hmac, isSameSecret } from "./digests.ts";

const STORED_PREFIX = "slt_";
const SESSION_PREFIX = "sls_";
const ID_BYTES = 8;
const SECRET_BYTES = 32;

/** What a token says. The caller checks its expiry, and that the user is enabled. */
export interface TokenClaim {
  readonly identity: Identity;
  readonly isGenuine: boolean;
  /** Undefined: never. */
  readonly expiresMs: number | undefined;
}

/** Whether a text has the prefix of one of this cluster's tokens. */
export function isClusterToken(text: string): boolean {
  return text.startsWith(STORED_PREFIX) || text.startsWith(SESSION_PREFIX);
}

/** Whether a text has the form of a token's id. */
export function isTokenId(text: string): boolean {
  return text.length === 2 * ID_BYTES && /^[\da-f]+$/.test(text);
}

/** A new token of a user, and the id and hash to store for it. */
export function mintToken(
  user: string,
  random: Random,
): { readonly token: string; readonly id: string; readonly hash: string } {
  const id = Buffer.from(random.bytes(ID_BYTES)).toString("hex");
  const secret = Buffer.from(random.bytes(SECRET_BYTES)).toString("base64url");
  const token = encode(STORED_PREFIX, [user, id, secret]);
  return { token, id, hash: hashOf(token) };
}

/** The token of a session. Every broker can check it, until the user's epoch changes. */
export function signSession(state: AccessState, name: string, expiresMs: number): string {
  const user = state.users.get(name);
  // With the password's key in it, an old backup cannot sign sessions after a new password.
  const signed = `session ${name} ${expiresMs} ${user?.epoch} ${user?.verifiers[0]?.serverKey}`;
  const signature = hmac("SHA-256", state.secret, signed).toString("base64url");
  return encode(SESSION_PREFIX, [name, String(expiresMs), signature]);
}

/** Reads a token of either kind. The work is the same whether its user exists or not. */
export function readToken(state: AccessState, token: string): TokenClaim {
  const fields = Buffer.from(token.slice(STORED_PREFIX.length), "base64url").toString();
  // Only the name may have spaces.
  const parts = fields.split(" ");
  const [name, idOrExpiry = ""] = [parts.slice(0, -2).join(" "), parts.at(-2)];
  const user = state.users.get(name);
  if (token.startsWith(SESSION_PREFIX)) {
    const expiresMs = Number(idOrExpiry);
    const isSigned = isSameSecret(token, signSession(state, name, expiresMs));
    return {
      identity: { user: name, credential: { type: "password", epoch: user?.epoch ?? 0 } },
      isGenuine: isSigned && user !== undefined && user.verifiers.length > 0,
      expiresMs,
    };
  }
  const stored = user?.tokens.find(({ id }) => id === idOrExpiry);
  return {
    identity: { user: name, credential: { type: "token", id: stored?.id ?? "" } },
    isGenuine: isSameSecret(hashOf(token), stored?.hash ?? ""),
    expiresMs: stored?.expiresMs,
  };
}

function encode(prefix: string, fields: readonly string[]): string {
  return prefix + Buffer.from(fields.join(" ")).toString("base64url");
}

function hashOf(token: string): string {
  return digest("SHA-256", token).toString("base64");
}
