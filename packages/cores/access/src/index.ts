export * from "./core/access-change.ts";
export * from "./core/access-state.ts";
export {
  GRANTS_IN_OPEN_MODE,
  managesAccess,
  mayChange,
  needsAccessControl,
} from "./core/change-rules.ts";
export { decideAccessChange, noSuchUser } from "./core/decide-change.ts";
export * from "./core/grant.ts";
export { GrantIndex } from "./core/grant-index.ts";
export { type Identity, identityShape, userOf } from "./core/identity.ts";
export { NEEDS, type Operation } from "./core/needs.ts";
export { Permissions, type PlannedOperation } from "./core/permissions.ts";
export type { Quota, Rate } from "./core/quota.ts";
export { RateBucket } from "./core/rate-bucket.ts";
export { RIGHT_FLAGS } from "./core/right-flags.ts";
export { expiringTokens } from "./core/token-expiry.ts";
export * from "./core/user.ts";
export * from "./core/verifier.ts";
export { PlainPasswords } from "./node/plain-passwords.ts";
export { challengeScram, unescapeSaslName } from "./node/scram-server.ts";
export { storedPassword, verifierOfSalted } from "./node/stored-password.ts";
export { isClusterToken, isTokenId, mintToken, readToken, signSession } from "./node/tokens.ts";
