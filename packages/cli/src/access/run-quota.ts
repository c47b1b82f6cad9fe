import { formatBytes } from "@stratalog/base";
import type { UserQuota, UsageOnBroker } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type DryRunFlag, type FormatOptions, printOutput } from "../shared/client-command.ts";
import { formatCount } from "../output/figures.ts";
import { findUser, noteSilent, printChange, useAccess } from "./access-run.ts";

const LIMITS = ["produce", "fetch", "requests", "connections"] as const;
/** Stands in place of a user for the limits of users without their own. */
const DEFAULT = "default";

/** Runs `strata quota set` and `remove`, and prints the limits that result. */
export async function changeQuota(
  user: string,
  change: UserQuota,
  options: FormatOptions & DryRunFlag,
  context: CliContext,
): Promise<void> {
  const { dryRun = false } = options;
  const quota = await useAccess(options, async (access) => {
    // Read first, because the new limits may hinder this command.
    const { defaultQuota } = await access.describe({ signal: context.signal });
    const before = user === DEFAULT ? defaultQuota : (await findUser(access, user, context)).quota;
    await access.setQuota(user, change, { signal: context.signal, dryRun });
    const own = Object.entries({ ...before, ...change }).filter(([, max]) => max > 0);
    return { ...(user !== DEFAULT && defaultQuota), ...Object.fromEntries(own) };
  });
  printChange(context, options, { user, quota }, [
    `limits of ${user} on each broker${dryRun ? " would be" : ""}: ${quotaText(quota)}`,
  ]);
}

/** Runs `strata quota list`: the default, and the users who have own limits or have connected. */
export async function listQuotas(
  only: string | undefined,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const [{ defaultQuota }, users, activity] = await useAccess(options, (access) =>
    Promise.all([
      access.describe({ signal: context.signal }),
      only === undefined || only === DEFAULT
        ? access.listUsers({ signal: context.signal })
        : findUser(access, only, context).then((user) => [user]),
      access.describeActivity({ signal: context.signal }),
    ]),
  );
  const own = new Map(users.filter(hasLimits).map(({ name, quota }) => [name, quota]));
  const known = new Set([...own.keys(), ...activity.usage.map(({ user }) => user)]);
  const entries = (only === undefined ? [DEFAULT, ...[...known].toSorted()] : [only])
    .map((user) => ({
      user,
      quota: { ...defaultQuota, ...own.get(user) },
      usage: activity.usage.filter((each) => each.user === user),
    }))
    .filter(hasLimits);
  await printOutput(context, options, {
    json: entries,
    headings: ["user", ...LIMITS, "slowed"],
    rows: entries.map(({ user, quota, usage }) => [
      user,
      ...LIMITS.map((limit) => useText(limit, quota[limit], usage)),
      usage.some(({ isSlowed }) => isSlowed) ? "yes" : "-",
    ]),
  });
  noteSilent(context, activity);
}

/** The limits that are set, in words. */
export function quotaText(quota: UserQuota): string {
  const parts = LIMITS.flatMap((limit) =>
    quota[limit] === undefined ? [] : [`${limit} ${amountText(limit, quota[limit])}`],
  );
  return parts.join(", ") || "none";
}

function hasLimits({ quota }: { readonly quota: UserQuota }): boolean {
  return Object.keys(quota).length > 0;
}

/** Limits hold on each broker, so the use that counts is that on the busiest. */
function useText(
  limit: keyof UserQuota,
  max: number | undefined,
  usage: readonly UsageOnBroker[],
): string {
  if (max === undefined) return "-";
  if (usage.length === 0) return amountText(limit, max);
  const most = Math.max(...usage.map(({ used }) => used[limit] ?? 0));
  return `${amountText(limit, most)} of ${amountText(limit, max)}`;
}

function amountText(limit: keyof UserQuota, amount: number): string {
  if (limit === "connections") return formatCount(amount);
  return `${limit === "requests" ? formatCount(amount) : formatBytes(amount)}/s`;
}
