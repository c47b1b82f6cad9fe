import {
  ACCESS_LIMITS,
  ACCESS_MODES,
  type Grant,
  type Quota,
  RESOURCES,
  RIGHTS,
  SCRAM_MECHANISMS,
  type UserChange,
  type Verifier,
} from "@stratalog/access";
import {
  type AccessGrant,
  type ChangeUserRequest,
  checkCount,
  type Contract,
  type Input,
  invalidRequest,
  type PasswordVerifier,
  type QuotaLimits,
  type UserEntry,
} from "@stratalog/protocol";
import type { Services, UserView } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const LIFETIME_MS_MAX = 100 * 365 * 86_400_000;
/** Users, rights and tokens in one page of a list: at most about 2 MiB. */
const PAGE_ENTRIES = 5_000;

/** The methods of stratalog.v1.AccessService. */
export function accessMethods({
  sessions,
  users,
}: Services): ServiceMethods<Contract["AccessService"]> {
  const methods: Omit<ServiceMethods<Contract["AccessService"]>, "validateAccessChange"> = {
    beginLogIn: unary(({ mechanism, clientFirst }, { principal }) =>
      sessions.begin(oneOf(SCRAM_MECHANISMS, mechanism, "mechanism"), clientFirst, principal),
    ),
    finishLogIn: unary(({ exchangeId, clientFinal }) => sessions.finish(exchangeId, clientFinal)),
    describeAccess: unary((_request, call) => {
      const { user, credential } = call.principal;
      return { ...users.settings(call), user, credential: credential.type };
    }),
    describeAccessActivity: unary((_request, call) => {
      const { refusals, usage } = users.activity(call);
      return {
        refusals,
        usage: usage.map(({ isSlowed, ...use }) => ({ ...use, slowed: isSlowed })),
      };
    }),
    initAccess: unary(({ name, verifiers }, call) =>
      changed(users.init(name, verifiersFromWire(verifiers), call)),
    ),
    setAccessMode: unary((request, call) => {
      const mode = oneOf(ACCESS_MODES, request.mode, "mode");
      return changed(users.setMode({ mode, trustsPeerNetwork: request.trustPeerNetwork }, call));
    }),
    listUsers: unary(({ after }, call) => {
      const rest = users.list(call).filter(({ name }) => name > after);
      let entries = 0;
      const page = rest.filter(({ grants, tokens }) => {
        entries += 1 + grants.length + tokens.length;
        return entries <= PAGE_ENTRIES;
      });
      return { users: page.map(userToWire), more: page.length < rest.length };
    }),
    describeUser: unary(({ name }, call) => ({
      user: userToWire(users.describe(name || call.principal.user, call)),
    })),
    changeUser: unary((request, call) =>
      changed(users.change({ type: "change-user", ...userChangeOf(request) }, call)),
    ),
    deleteUser: unary(({ name }, call) =>
      changed(users.change({ type: "delete-user", name }, call)),
    ),
    createToken: unary(async ({ user, label, lifetimeMs }, call) => {
      if (lifetimeMs !== undefined && (lifetimeMs < 1 || lifetimeMs > LIFETIME_MS_MAX)) {
        throw invalidRequest("lifetime_ms must be between 1 ms and 100 years");
      }
      const name = user || call.principal.user;
      const { token, ...entry } = await users.createToken({ name, label, lifetimeMs }, call);
      return { token, entry };
    }),
    revokeToken: unary(({ id }, call) => changed(users.change({ type: "revoke-token", id }, call))),
    changeDefaultQuota: unary(({ quota }, call) =>
      changed(users.change({ type: "change-default-quota", quota: quotaFromWire(quota) }, call)),
    ),
  };
  return { ...methods, validateAccessChange: validation(methods) };
}

/** Answers a change by its own method, as a dry run. */
function validation(
  methods: Omit<ServiceMethods<Contract["AccessService"]>, "validateAccessChange">,
): ServiceMethods<Contract["AccessService"]>["validateAccessChange"] {
  return unary((request, call) => {
    const { initAccess, setAccessMode, changeUser, deleteUser, revokeToken, changeDefaultQuota } =
      request;
    const dryCall = { ...call, isDryRun: true };
    if (initAccess) return methods.initAccess.answer(initAccess, dryCall);
    if (setAccessMode) return methods.setAccessMode.answer(setAccessMode, dryCall);
    if (changeUser) return methods.changeUser.answer(changeUser, dryCall);
    if (deleteUser) return methods.deleteUser.answer(deleteUser, dryCall);
    if (revokeToken) return methods.revokeToken.answer(revokeToken, dryCall);
    if (changeDefaultQuota) return methods.changeDefaultQuota.answer(changeDefaultQuota, dryCall);
    throw invalidRequest("name the change to validate");
  });
}

async function changed(change: Promise<void>): Promise<Record<string, never>> {
  await change;
  return {};
}

/** Leaves out what the request does not change, because the fields decide who may ask for it. */
function userChangeOf(request: ChangeUserRequest): UserChange {
  const { name, create, enabled, verifiers, revokeAll, revoked, granted, quota } = request;
  return {
    name,
    expected: create ? "new" : "existing",
    ...(enabled !== undefined && { isEnabled: enabled }),
    ...(verifiers.length > 0 && {
      removedMechanisms: SCRAM_MECHANISMS,
      verifiers: verifiersFromWire(verifiers),
    }),
    ...(revokeAll && { revokesAll: true }),
    ...(revoked.length > 0 && { revoked: grantsFromWire(revoked) }),
    ...(granted.length > 0 && { granted: grantsFromWire(granted) }),
    ...(quota !== null && { quota: quotaFromWire(quota) }),
  };
}

function verifiersFromWire(verifiers: readonly PasswordVerifier[]): readonly Verifier[] {
  checkCount(verifiers, { name: "verifiers", min: 0, max: SCRAM_MECHANISMS.length });
  return verifiers.map(({ mechanism, salt, iterations, storedKey, serverKey }) => ({
    mechanism: oneOf(SCRAM_MECHANISMS, mechanism, "mechanism"),
    salt,
    iterations,
    storedKey,
    serverKey,
  }));
}

function grantsFromWire(grants: readonly AccessGrant[]): readonly Grant[] {
  checkCount(grants, { name: "rights", min: 0, max: ACCESS_LIMITS.grantsPerUser });
  return grants.map(({ right, resource, pattern }) => ({
    right: oneOf(RIGHTS, right, "right"),
    resource: oneOf(RESOURCES, resource, "resource"),
    pattern,
  }));
}

function quotaFromWire(limits: QuotaLimits | null): Quota {
  const quota: { -readonly [Name in keyof Quota]: number } = {};
  for (const name of ["produce", "fetch", "requests", "connections"] as const) {
    const limit = limits?.[name];
    if (limit === undefined) continue;
    if (!Number.isSafeInteger(limit) || limit < 0) {
      throw invalidRequest(`the quota for ${name} must be from 0 to 2^53 - 1`);
    }
    quota[name] = limit;
  }
  return quota;
}

function userToWire({ isEnabled, passwords, ...user }: UserView): Input<UserEntry> {
  return { ...user, enabled: isEnabled, mechanisms: passwords.map(({ mechanism }) => mechanism) };
}

function oneOf<Value extends string>(values: readonly Value[], text: string, field: string): Value {
  const found = values.find((value) => value === text);
  if (found === undefined) throw invalidRequest(`${field} must be one of ${values.join(", ")}`);
  return found;
}
