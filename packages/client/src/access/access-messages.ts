// Converts between the SDK's types for access and the messages of AccessService.
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError } from "@stratalog/base";
import type {
  PasswordVerifier,
  QuotaLimits,
  TokenEntry,
  UserEntry,
  AccessRefusal as WireRefusal,
} from "@stratalog/protocol";
import { DRY_RUN_RULES, type DryRunOptions } from "../core/options/dry-run.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { aText, listOf, objectWith, type OptionKind } from "../core/options/option-kind.ts";
import type {
  AccessRefusal,
  NewToken,
  NewUser,
  TokenDescription,
  UserDescription,
  UserGrant,
  UserQuota,
} from "./access-types.ts";

/** The wire would turn a fraction or NaN into 0, which removes a limit. */
const count: OptionKind = {
  allowed: "an integer of at least 0",
  accepts: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
};
const grantList = listOf(objectWith("a grant"), "a list of { right, resource, pattern }");

/** The rules of a new user. */
export const NEW_USER_OPTIONS: OptionSetOf<NewUser> = {
  owner: "user",
  code: "INVALID_REQUEST",
  rules: {
    name: { kind: aText, isRequired: true },
    password: { kind: aText, isSecret: true },
    grants: { kind: grantList },
    ...DRY_RUN_RULES,
  },
};

/** The rules of a new token. */
export const NEW_TOKEN_OPTIONS: OptionSetOf<NewToken> = {
  owner: "createToken",
  code: "INVALID_REQUEST",
  rules: {
    user: { kind: aText, restricts: true },
    label: { kind: aText },
    lifetimeMs: { kind: count },
  },
};

/** The rules of a change of quota. */
export const QUOTA_OPTIONS: OptionSetOf<UserQuota & DryRunOptions> = {
  owner: "quota",
  code: "INVALID_REQUEST",
  rules: {
    produce: { kind: count },
    fetch: { kind: count },
    requests: { kind: count },
    connections: { kind: count },
    ...DRY_RUN_RULES,
  },
};

/** Throws INVALID_REQUEST for anything but a list. The broker checks each grant. */
export function checkedGrants(grants: readonly UserGrant[]): readonly UserGrant[] {
  if (grantList.accepts(grants)) return grants;
  throw new CodedError("INVALID_REQUEST", `pass permissions as ${grantList.allowed}`);
}

/** What the cluster stores of a password. */
export async function passwordToWire(password: string): Promise<readonly PasswordVerifier[]> {
  if (typeof password === "string" && password !== "") return await verifiersOf(password);
  throw new CodedError("INVALID_REQUEST", "a password must be a non-empty string");
}

/** The limits that are set. */
export function quotaFromWire(limits: QuotaLimits | null): UserQuota {
  return Object.fromEntries(
    Object.entries(limits ?? {}).filter(([, max]) => typeof max === "number"),
  );
}

/** A token as the SDK shows it. */
export function tokenFromWire({ id, label, createdMs, expiresMs }: TokenEntry): TokenDescription {
  return { id, label, createdMs, expiresMs };
}

/** A user as the SDK shows it. */
export function userFromWire(user: UserEntry): UserDescription {
  return {
    name: user.name,
    isEnabled: user.enabled,
    mechanisms: user.mechanisms,
    // The cluster stores only valid grants.
    grants: user.grants as readonly Required<UserGrant>[],
    tokens: user.tokens.map(tokenFromWire),
    quota: quotaFromWire(user.quota),
  };
}

/** A refusal without the fields that its broker did not send. */
export function refusalFromWire(wire: WireRefusal): AccessRefusal {
  const { event, user, needs, peer, lastMs, count, right, resource, name, needsLogIn } = wire;
  return {
    event,
    user,
    needs,
    ...(right !== undefined && { right }),
    ...(resource !== undefined && { resource }),
    ...(name !== undefined && { name }),
    ...(needsLogIn !== undefined && { needsLogIn }),
    peer,
    lastMs,
    count,
  };
}
