import { checkGrant, type Grant, GrantIndex, grantText, type Resource } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type DryRunFlag, type FormatOptions, useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { findUser, printChange, printResult, useAccess } from "./access-run.ts";

const NAMES_SHOWN = 5;

/** Runs `strata access grant`. */
export async function runGrant(
  user: string,
  grants: readonly Grant[],
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const granted = await useClient(options, async (client) => {
    await client.access().grant(user, grants, { signal: context.signal });
    return await Promise.all(
      grants.map(async (grant) => ({
        ...grant,
        matches: await matchesOf(client.admin(), grant, context),
      })),
    );
  });
  const lines = granted.map(
    (grant) => `${user} has ${grantText(grant)}${matchesText(grant, grant.matches)}`,
  );
  printResult(context, options, { user, granted }, lines);
}

/** The existing names that a grant covers; undefined for the cluster. */
async function matchesOf(
  admin: Admin,
  { resource, pattern }: Grant,
  { signal }: CliContext,
): Promise<readonly string[] | undefined> {
  if (resource === "cluster") return undefined;
  const call = { prefix: pattern.replace(/\*$/, ""), signal };
  const names = await namesOf(admin, resource, call);
  return names.filter((name) => pattern.endsWith("*") || name === pattern);
}

async function namesOf(
  admin: Admin,
  resource: Exclude<Resource, "cluster">,
  call: { readonly prefix: string; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  if (resource === "topic") return (await admin.listTopics(call)).map(({ name }) => name);
  if (resource === "group") return (await admin.listGroups(call)).map(({ groupId }) => groupId);
  const transactions = await admin.listTransactions({ ...call, includeIdle: true });
  return transactions.map(({ transactionalId }) => transactionalId);
}

function matchesText({ resource }: Grant, names: readonly string[] | undefined): string {
  if (names === undefined) return "";
  if (names.length === 0) return ` (matches no ${resource} yet)`;
  const shown =
    names.slice(0, NAMES_SHOWN).join(", ") + (names.length > NAMES_SHOWN ? ", ..." : "");
  return ` (matches ${formatCounted(names.length, resource)}: ${shown})`;
}

/** Runs `strata access revoke`. */
export async function runRevoke(
  user: string,
  wanted: readonly Grant[] | "all",
  options: FormatOptions & DryRunFlag,
  context: CliContext,
): Promise<void> {
  const { dryRun = false } = options;
  const before = await useAccess(options, async (access) => {
    // Read first: an administrator may be revoking its own right to read this.
    const { grants } = await findUser(access, user, context);
    await access.revoke(user, wanted, { signal: context.signal, dryRun });
    return grants;
  });
  const named = wanted === "all" ? before : wanted;
  const left = before.filter((grant) => !includes(named, grant));
  const revoked = named.map((grant) => ({
    ...grant,
    wasGranted: includes(before, grant),
    stillAllowedBy: left.filter((other) => overlaps(other, grant)),
  }));
  const lines = revoked.flatMap((grant) => [
    grant.wasGranted
      ? `${dryRun ? "would revoke" : "revoked"} ${grantText(grant)} from ${user}`
      : `nothing revoked: ${user} has no grant of ${grantText(grant)}`,
    ...grant.stillAllowedBy.map(
      (other) => `  still allowed${covers(other, grant) ? "" : " in part"} by ${grantText(other)}`,
    ),
  ]);
  printChange(
    context,
    options,
    { user, revoked },
    lines.length > 0 ? lines : [`${user} had no permissions`],
  );
  if (revoked.some(({ wasGranted }) => !wasGranted)) context.setExitCode(EXIT.notFound);
}

/** Runs `strata access check`. */
export async function runCheck(
  user: string,
  need: Grant,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const problem = checkGrant(need);
  if (problem !== undefined) throw new CodedError("INVALID_REQUEST", problem);
  const [{ isEnabled, grants }, { mode }] = await useAccess(options, (access) =>
    Promise.all([findUser(access, user, context), access.describe({ signal: context.signal })]),
  );
  const allowedBy = isEnabled ? grants.filter((grant) => covers(grant, need)) : [];
  const isAllowed = allowedBy.length > 0;
  const line = isAllowed
    ? `yes: ${user} has ${allowedBy.map(grantText).join(" and ")}`
    : `no: ${user} ${isEnabled ? `lacks ${grantText(need)}` : "is disabled"}`;
  printResult(context, options, { user, isEnabled, isAllowed, allowedBy, mode }, [line]);
  if (isAllowed) return;
  if (mode !== "enforce") context.output.note(`strata: mode ${mode} does not enforce permissions`);
  context.setExitCode(EXIT.denied);
}

function includes(grants: readonly Grant[], grant: Grant): boolean {
  return grants.some((other) => grantText(other) === grantText(grant));
}

/** Whether a grant gives the right on all names of the need's pattern. */
function covers(grant: Grant, { right, resource, pattern }: Grant): boolean {
  return new GrantIndex([grant]).allows(right, resource, pattern);
}

/** Whether it gives the right on any of them. Of two overlapping patterns one contains the other. */
function overlaps(grant: Grant, need: Grant): boolean {
  const narrowed = { ...need, pattern: grant.pattern };
  return covers(grant, need) || (covers(need, narrowed) && covers(grant, narrowed));
}
