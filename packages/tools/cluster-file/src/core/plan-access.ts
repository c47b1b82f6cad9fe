import {
  ANONYMOUS_USER,
  type Grant,
  grantText,
  isAdministration,
  GRANTS_IN_OPEN_MODE,
  needsAccessControl,
} from "@stratalog/access";
import { nearestName } from "@stratalog/base";
import type { UserDescription } from "@stratalog/client";
import type { ClusterFile, WantedQuota, WantedUser } from "./cluster-file.ts";
import type { AccessInCluster } from "./cluster-state.ts";
import { DEFAULT_QUOTA } from "./read-users.ts";
import type { Planning, PlanStep } from "./plan-step.ts";

/** The steps for users, their permissions, and quotas. */
export function planAccess(file: ClusterFile, planning: Planning): readonly PlanStep[] {
  const { access } = planning.state;
  const [first] = [...file.users, ...file.quotas];
  if (first === undefined || access === undefined) return [];
  const users = file.users.flatMap((user) => planUser(user, access, planning));
  if (users.length > 0 && access.mode !== "enforce") {
    const value = `the access mode is ${access.mode}, so permissions are not enforced`;
    planning.notes.push({ value, line: first.line });
  }
  const granting = users.find(
    ({ call }) => call.type !== "revoke" && "grants" in call && needsAccessControl(call.grants),
  );
  // A broker's dry run would miss the grants of a user who does not exist yet.
  if (access.mode === "open" && granting !== undefined)
    planning.problems.add(granting.line, GRANTS_IN_OPEN_MODE);
  // The brokers refuse to remove the last administrator, and do not know of one that is planned.
  const addsAdministrator = users.some(
    ({ call }) => call.type !== "revoke" && "grants" in call && call.grants.some(isAdministration),
  );
  return [
    ...users.map((step): PlanStep => {
      if (step.call.type !== "revoke" && step.call.type !== "disableUser") return step;
      return addsAdministrator ? { ...step, isDependent: true } : step;
    }),
    ...file.quotas.flatMap((quota) => planQuota(quota, file, access, planning)),
  ];
}

function planPassword(user: WantedUser, access: AccessInCluster, planning: Planning): PlanStep[] {
  const { name, passwordFile, disabled } = user;
  const match = planning.state.passwords?.get(name);
  if (passwordFile === undefined || match === undefined || match === "same") return [];
  const { line } = passwordFile;
  if (match === "no file") {
    const value = `${name} keeps its password, because its passwordFile does not exist`;
    planning.notes.push({ value, line });
    return [];
  }
  // A disabled user gets the file's password when it is enabled, so that no older one comes back.
  if (match === "disabled" && disabled?.value !== false) return [];
  const loss = "its present password stops working, and the sessions that used it end";
  return [
    {
      phase: name === access.user ? "own password" : "passwords",
      action: "change",
      kind: "user",
      name,
      line,
      differences: [{ option: "password", after: "from its file" }],
      losses: match === "different" ? [{ value: loss, line }] : [],
      call: { type: "setPassword", passwordFile },
    },
  ];
}

function planUser(user: WantedUser, access: AccessInCluster, planning: Planning): PlanStep[] {
  const { name, line, passwordFile, disabled, grants } = user;
  const found = access.users.get(name);
  if (found !== undefined && name === access.user) refuseLockout(user, found, planning);
  // The cluster makes the anonymous user with its first permission.
  if (found !== undefined || name === ANONYMOUS_USER)
    return [...planPassword(user, access, planning), ...userChanges(user, found)];
  // A disabled user gets its permissions only once it cannot use them.
  const isDisabled = disabled?.value === true;
  const initial = isDisabled ? [] : grants;
  const creation: PlanStep = {
    phase: "new users",
    action: "create",
    kind: "user",
    name,
    line,
    differences: [
      { option: "password", after: passwordFile === undefined ? null : "from its file" },
      ...initial.map((grant) => ({ option: "grant", after: grantText(grant) })),
    ],
    call: { type: "createUser", passwordFile, grants: initial },
  };
  const rest = isDisabled ? userChanges(user, undefined) : [];
  return [creation, ...rest.map((step) => ({ ...step, isDependent: true }))];
}

function userChanges(user: WantedUser, found: UserDescription | undefined): PlanStep[] {
  const { name, line, disabled } = user;
  const { grants: held = [], isEnabled = true } = found ?? {};
  const base = { action: "change", kind: "user", name, line } as const;
  const change = (type: "grant" | "revoke", grants: readonly Grant[]): PlanStep[] => {
    const differences = grants.map((grant) => ({ option: type, after: grantText(grant) }));
    const phase = type === "grant" ? "grants" : "revocations";
    return grants.length === 0 ? [] : [{ ...base, phase, differences, call: { type, grants } }];
  };
  const steps = [
    ...change("grant", without(user.grants, held)),
    ...change("revoke", without(held, user.grants)),
  ];
  if (disabled === undefined || disabled.value !== isEnabled) return steps;
  // An administrator stays enabled until the additions have made its successor.
  const disabling = held.some(isAdministration) ? "revocations" : "disabled users";
  return [
    ...steps,
    {
      ...base,
      phase: disabled.value ? disabling : "enabled users",
      differences: [{ option: "disabled", before: !disabled.value, after: disabled.value }],
      call: { type: disabled.value ? "disableUser" : "enableUser" },
    },
  ];
}

function without(grants: readonly Grant[], others: readonly Grant[]): readonly Grant[] {
  const texts = new Set(others.map(grantText));
  return grants.filter((grant) => !texts.has(grantText(grant)));
}

function refuseLockout(user: WantedUser, found: UserDescription, { problems }: Planning): void {
  const lockout = `this would lock out ${user.name}, the user who applies the file`;
  const instead = "or apply the file as another administrator";
  if (user.disabled?.value === true) {
    problems.add(user.disabled.line, `${lockout}: leave it enabled, ${instead}`);
  } else if (found.grants.some(isAdministration) && !user.grants.some(isAdministration)) {
    problems.add(user.line, `${lockout}: add { admin: true } to its grants, ${instead}`);
  }
}

function planQuota(
  { name, line, limits }: WantedQuota,
  file: ClusterFile,
  access: AccessInCluster,
  { problems }: Planning,
): PlanStep[] {
  const isBuiltIn = name === DEFAULT_QUOTA || name === ANONYMOUS_USER;
  const isNew = !isBuiltIn && !access.users.has(name);
  if (isNew && !file.users.some((user) => user.name === name)) {
    const known = [DEFAULT_QUOTA, ...file.users.map((user) => user.name), ...access.users.keys()];
    const meant = nearestName(name, known);
    const advice = meant === undefined ? 'list it under "users"' : `did you mean "${meant}"?`;
    return problems.add(line, `there is no user ${name}: ${advice}`) ?? [];
  }
  const quota = name === DEFAULT_QUOTA ? access.defaultQuota : access.users.get(name)?.quota;
  const found = new Map<string, unknown>(Object.entries(quota ?? {}));
  const differences = [...limits]
    .map(([option, { value }]) => ({
      option,
      before: found.get(option) ?? null,
      after: value === 0 ? null : value,
    }))
    .filter(({ before, after }) => before !== after);
  if (differences.length === 0) return [];
  const changed = Object.fromEntries(differences.map(({ option, after }) => [option, after ?? 0]));
  return [
    {
      phase: "quotas",
      action: "change",
      kind: "quota",
      name,
      line,
      differences,
      isDependent: isNew,
      call: { type: "setQuota", limits: changed },
    },
  ];
}
