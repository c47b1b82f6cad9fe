import {
  ADMINISTRATION,
  checkUser,
  commonNameHint,
  grantText,
  isAdministration,
  newUser,
} from "@stratalog/access";
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError } from "@stratalog/base";
import type { UserDescription } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type DryRunFlag, type FormatOptions, printOutput } from "../shared/client-command.ts";
import { formatCounted } from "../output/figures.ts";
import { findUser, printChange, printResult, useAccess } from "./access-run.ts";
import { newPassword, type NewPasswordOptions, storePassword } from "./new-password.ts";
import { quotaText } from "./run-quota.ts";

/** Runs `strata access init`. */
export async function initAccess(
  name: string,
  options: NewPasswordOptions,
  context: CliContext,
): Promise<void> {
  await storePassword(options, context, {
    name,
    store: (access, password) => access.init({ name, password }, { signal: context.signal }),
    doneText: `${name} is the administrator, and the mode is report`,
  });
}

/** Runs `strata user create`. */
export async function createUser(
  name: string,
  options: NewPasswordOptions,
  context: CliContext,
): Promise<void> {
  await storePassword(options, context, {
    name,
    store: (access, password) => access.createUser({ name, password }, { signal: context.signal }),
    doneText: `created ${name}, without permissions`,
  });
  const hint = commonNameHint(name);
  if (hint !== undefined)
    context.output.note(`No certificate can authenticate under this name: ${hint}`);
}

/** Runs `strata user passwd`. */
export async function setPassword(
  name: string,
  options: NewPasswordOptions,
  context: CliContext,
): Promise<void> {
  await storePassword(options, context, {
    name,
    store: (access, password = "") =>
      access.setPassword(name, password, { signal: context.signal }),
    doneText: `${name} has a new password, and its tokens stay valid`,
  });
}

/** Runs `strata user hash`. */
export async function hashUser(
  name: string,
  options: NewPasswordOptions,
  { output }: CliContext,
): Promise<void> {
  const problem = checkUser({ ...newUser(name, 0), grants: [ADMINISTRATION] });
  if (problem !== undefined) throw new CodedError("INVALID_REQUEST", problem);
  const { password, isGenerated } = await newPassword(name, options);
  output.line(JSON.stringify({ name, verifiers: await verifiersOf(password) }, undefined, 2));
  if (isGenerated) output.note(`password of ${name}, shown only now: ${password}`);
}

/** Runs `strata user disable`, `enable` and `delete`. */
export async function changeUser(
  verb: "disable" | "enable" | "delete",
  name: string,
  options: FormatOptions & DryRunFlag,
  context: CliContext,
): Promise<void> {
  const { dryRun = false } = options;
  const call = { signal: context.signal, dryRun };
  await useAccess(options, (access) => access[`${verb}User`](name, call));
  printChange(context, options, { name, state: dryRun ? "dry-run" : `${verb}d` }, [
    dryRun ? `would ${verb} ${name}` : `${verb}d ${name}`,
  ]);
}

/** Runs `strata user list`. */
export async function listUsers(options: FormatOptions, context: CliContext): Promise<void> {
  const users = await useAccess(options, (access) => access.listUsers({ signal: context.signal }));
  await printOutput(context, options, {
    json: users,
    headings: ["user", "state", "password", "tokens", "rights"],
    rows: users.map((user) => [
      user.name,
      stateOf(user),
      user.mechanisms.length > 0 ? "yes" : "no",
      user.tokens.length,
      user.grants.some(isAdministration) ? "administrator" : String(user.grants.length),
    ]),
  });
}

/** Runs `strata user describe`. */
export async function describeUser(
  name: string | undefined,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const user = await useAccess(options, (access) => findUser(access, name, context));
  const { mechanisms, tokens, quota, grants } = user;
  const password = mechanisms.length > 0 ? `password (${mechanisms.join(", ")})` : "no password";
  printResult(context, options, user, [
    `${user.name}: ${stateOf(user)}, ${password}, ${formatCounted(tokens.length, "token")}`,
    `own quota: ${quotaText(quota)}`,
    grants.length > 0 ? "rights:" : "permissions: none",
    ...grants.map((grant) => `  ${grantText(grant)}`),
  ]);
}

function stateOf({ isEnabled }: UserDescription): string {
  return isEnabled ? "enabled" : "disabled";
}
