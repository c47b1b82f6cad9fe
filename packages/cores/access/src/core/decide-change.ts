import {
  accept,
  type Decision,
  type Random,
  randomUuid,
  type Refusal,
  refuse,
} from "@stratalog/base";
import type { AccessChange, AccessCommand, UserChange } from "./access-change.ts";
import { type AccessRecord, type AccessState, replayAccess } from "./access-state.ts";
import { mayChange, refuseLockout, refuseSize } from "./change-rules.ts";
import { ADMINISTRATION, type Grant, grantKey, grantText } from "./grant.ts";
import { changedQuota } from "./quota.ts";
import {
  ANONYMOUS_USER,
  checkUser,
  checkUserName,
  commonNameHint,
  newUser,
  type User,
} from "./user.ts";

/**
 * The records for a change, or a refusal. The controller calls it for one command after another, so
 * two commands cannot each remove one of the last two administrators. It checks the actor again,
 * because the broker that took the request may have had an older state.
 */
export function decideAccessChange(
  state: AccessState,
  { change, actor }: AccessCommand,
  random: Random,
): Decision<AccessRecord, { readonly revision: number }> {
  if (actor !== undefined && !mayChange(state, actor, change)) {
    return refuse("ACCESS_DENIED", "only an authenticated administrator can do that");
  }
  const ofUser = userRecordFor(state, change);
  if (ofUser !== undefined && "code" in ofUser) return ofUser;
  const revision = state.revision + 1;
  const quotaChange = change.type === "change-default-quota" ? change.quota : {};
  const settings: AccessRecord = {
    type: "settings-set",
    revision,
    mode: "mode" in change ? change.mode : state.mode,
    defaultQuota: changedQuota(state.defaultQuota, quotaChange),
    secret: state.secret || randomUuid(random) + randomUuid(random),
  };
  const records = ofUser === undefined ? [settings] : [ofUser, settings];
  const after = records.reduce(replayAccess, state);
  return refuseLockout(state, after, actor) ?? refuseSize(after) ?? accept(records, { revision });
}

/** The refusal for a name without a user. */
export function noSuchUser(name: string): Refusal {
  const hint = commonNameHint(name);
  const missing = `there is no user ${name}${hint === undefined ? "" : `; ${hint}`}`;
  return refuse("USER_NOT_FOUND", checkUserName(name) ?? missing);
}

function userRecordFor(
  state: AccessState,
  change: AccessChange,
): AccessRecord | Refusal | undefined {
  switch (change.type) {
    case "set-mode":
    case "change-default-quota":
      return undefined;
    case "init": {
      if (state.mode !== "open") {
        return refuse("INVALID_REQUEST", `access is set up already: its mode is ${state.mode}`);
      }
      const { name, verifiers } = change;
      return changeUser(state, { name, expected: "new", verifiers, granted: [ADMINISTRATION] });
    }
    case "change-user":
      return changeUser(state, change);
    case "delete-user": {
      const { name } = change;
      return state.users.has(name) ? { type: "user-deleted", name } : noSuchUser(name);
    }
    case "add-token": {
      const user = state.users.get(change.name);
      if (user === undefined) return noSuchUser(change.name);
      // The new token's time serves as the clock by which expired ones are dropped.
      const valid = user.tokens.filter(
        ({ expiresMs = Infinity }) => expiresMs > change.token.createdMs,
      );
      return userSet({ ...user, tokens: lastOfEach([...valid, change.token], ({ id }) => id) });
    }
    case "revoke-token": {
      const user = [...state.users.values()].find(({ tokens }) =>
        tokens.some(({ id }) => id === change.id),
      );
      // The message leaves the id out, because people paste the token in its place.
      if (user === undefined) return refuse("TOKEN_NOT_FOUND", "no token has this id");
      return userSet({ ...user, tokens: user.tokens.filter(({ id }) => id !== change.id) });
    }
  }
}

function changeUser(state: AccessState, change: UserChange): AccessRecord | Refusal {
  const { name, expected, removedMechanisms = [], verifiers = [], granted = [] } = change;
  const stored = state.users.get(name);
  if (stored !== undefined && expected === "new") {
    return refuse("USER_ALREADY_EXISTS", `user ${name} exists`);
  }
  if (stored === undefined && expected === "existing" && name !== ANONYMOUS_USER) {
    return noSuchUser(name);
  }
  // No certificate logs in as its whole subject. An issuer's user of such a name is made as "new".
  if (stored === undefined && expected === "any" && commonNameHint(name) !== undefined) {
    return refuse("INVALID_REQUEST", noSuchUser(name).message);
  }
  const revision = state.revision + 1;
  const user = stored ?? newUser(name, revision);
  const keptGrants = change.revokesAll ? [] : withoutRevoked(user.grants, change.revoked ?? []);
  // Kafka's tools replace one mechanism at a time, and the old password must not work in the other.
  const isReplaced = user.verifiers.some((old) =>
    verifiers.some(({ mechanism }) => mechanism === old.mechanism),
  );
  const keptVerifiers = user.verifiers.filter(
    ({ mechanism }) => !isReplaced && !removedMechanisms.includes(mechanism),
  );
  const endsLogIns = change.isEnabled === false || keptVerifiers.length < user.verifiers.length;
  return userSet({
    ...user,
    isEnabled: change.isEnabled ?? user.isEnabled,
    epoch: endsLogIns ? revision : user.epoch,
    verifiers: lastOfEach([...keptVerifiers, ...verifiers], ({ mechanism }) => mechanism),
    grants: lastOfEach([...keptGrants, ...granted], grantKey),
    quota: changedQuota(user.quota, change.quota ?? {}),
  });
}

/** A revocation that does not say how the right was given takes it in every form. */
function withoutRevoked(grants: readonly Grant[], revoked: readonly Grant[]): readonly Grant[] {
  const rights = new Set(revoked.filter(({ givenAs }) => givenAs === undefined).map(grantText));
  const keys = new Set(revoked.map(grantKey));
  return grants.filter((grant) => !rights.has(grantText(grant)) && !keys.has(grantKey(grant)));
}

function userSet(user: User): AccessRecord | Refusal {
  const problem = checkUser(user);
  return problem === undefined ? { type: "user-set", user } : refuse("INVALID_REQUEST", problem);
}

function lastOfEach<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
