import { type Refusal, refuse } from "@stratalog/base";
import type { AccessChange } from "./access-change.ts";
import type { AccessState } from "./access-state.ts";
import { type Grant, isAdministration } from "./grant.ts";
import { type Identity, userOf } from "./identity.ts";
import { ACCESS_LIMITS, isAdministrator, type User } from "./user.ts";

/**
 * Whether a client may see and change all access. In `report` that takes an administrator already:
 * otherwise any client could prepare an account for the time of `enforce`.
 */
export function managesAccess(state: AccessState, actor: Identity): boolean {
  return state.mode === "open" || isAdministrator(userOf(state, actor));
}

/** Why a cluster in mode `open` takes no grants that {@link needsAccessControl}. */
export const GRANTS_IN_OPEN_MODE =
  "permissions would restrict nobody, because the access mode is open: run `strata access init` first";

/** Whether grants promise a limit that mode `open` would not keep. An administrator has no limit. */
export function needsAccessControl(grants: readonly Grant[]): boolean {
  return !grants.every(isAdministration);
}

/** Whether a client may ask for a change. */
export function mayChange(state: AccessState, actor: Identity, change: AccessChange): boolean {
  const user = userOf(state, actor);
  // The login proves that one administrator will still get in.
  if ("mode" in change && change.mode === "enforce") return isAdministrator(user);
  if (managesAccess(state, actor)) return true;
  return user !== undefined && isOwnCredential(user, actor, change);
}

/**
 * Users revoke their own tokens. To make a token or a password they log in by password: a
 * credential that expires, or that another system revokes, must not buy one that outlasts it.
 */
function isOwnCredential(user: User, actor: Identity, change: AccessChange): boolean {
  if (change.type === "revoke-token") return user.tokens.some(({ id }) => id === change.id);
  if (actor.credential.type !== "password") return false;
  if (change.type === "add-token") return change.name === user.name;
  if (change.type !== "change-user" || change.name !== user.name) return false;
  const passwordFields = ["type", "name", "expected", "verifiers", "removedMechanisms"];
  return Object.keys(change).every((field) => passwordFields.includes(field));
}

/** Refuses a change from `before` to `after` that would lock out all administrators. */
export function refuseLockout(
  before: AccessState,
  after: AccessState,
  actor: Identity | undefined,
): Refusal | undefined {
  const losesLast = (isOne: (user: User) => boolean): boolean =>
    hasUser(before, isOne) && !hasUser(after, isOne);
  if (losesLast(isAdministrator) || losesLast((user) => isUsableAdministrator(user, actor))) {
    const why = "that would leave no administrator who can authenticate: create another one first";
    return refuse("LAST_ADMINISTRATOR", why);
  }
  const leavesOpen = before.mode === "open" && after.mode !== "open";
  // A broker's configuration, or a login as an administrator, is a way in by itself.
  if (!leavesOpen || actor === undefined || isAdministrator(userOf(after, actor))) return undefined;
  if (hasUser(after, (user) => isUsableAdministrator(user, actor))) return undefined;
  const remedy = "run `strata access init` with a password, or with that user's certificate";
  return refuse("INVALID_REQUEST", `no administrator could authenticate: ${remedy}`);
}

/** The cluster knows of a certificate or an issuer's token only when the actor has just used it. */
function isUsableAdministrator(user: User, actor: Identity | undefined): boolean {
  if (!isAdministrator(user)) return false;
  if (user.verifiers.length > 0) return true;
  if (user.tokens.some(({ expiresMs }) => expiresMs === undefined)) return true;
  return actor?.user === user.name && ["certificate", "issuer"].includes(actor.credential.type);
}

function hasUser({ users }: AccessState, isOne: (user: User) => boolean): boolean {
  return [...users.values()].some(isOne);
}

/** Refuses a state beyond the limits over all users. */
export function refuseSize({ users }: AccessState): Refusal | undefined {
  const { users: usersMax, grantsAndTokens } = ACCESS_LIMITS;
  if (users.size > usersMax) {
    return refuse("INVALID_REQUEST", `a cluster has at most ${usersMax} users`);
  }
  let count = 0;
  for (const { grants, tokens } of users.values()) count += grants.length + tokens.length;
  if (count <= grantsAndTokens) return undefined;
  return refuse(
    "INVALID_REQUEST",
    `a cluster has at most ${grantsAndTokens} permissions and tokens`,
  );
}
