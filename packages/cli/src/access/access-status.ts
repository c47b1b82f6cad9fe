import { type AccessMode, ANONYMOUS_USER, GrantIndex, RESOURCES, RIGHTS } from "@stratalog/access";
import type { AccessRefusal, UserDescription } from "@stratalog/client";
import type { CliContext } from "../commands/cli-context.ts";
import type { FormatOptions } from "../commands/client-command.ts";
import { formatTable } from "../output/table.ts";
import { noteSilent, printResult, timeText, useAccess } from "./access-run.ts";
import { unlessDenied } from "./unless-denied.ts";

const MODES: Readonly<Record<AccessMode, string>> = {
  open: "mode open: every client may do everything",
  report: "mode report: rights are checked and recorded, but not enforced",
  enforce: "mode enforce: clients may do what they were granted",
};

const TITLES = {
  reported: "mode enforce would refuse",
  denied: "refused",
  "log-in-failed": "failed log-ins",
};

/** Runs `strata access mode`. */
export async function setMode(
  mode: AccessMode,
  options: FormatOptions & { readonly trustPeerNetwork?: boolean },
  context: CliContext,
): Promise<void> {
  const call = { signal: context.signal, trustPeerNetwork: options.trustPeerNetwork === true };
  await useAccess(options, (access) => access.setMode(mode, call));
  printResult(context, options, { mode }, [MODES[mode]]);
}

/** Runs `strata access status`. Refusals that a later grant has settled are left out. */
export async function showAccess(options: FormatOptions, context: CliContext): Promise<void> {
  await useAccess(options, async (access) => {
    const own = await access.describe(context);
    const who = own.credential === "none" ? "not logged in" : `${own.user}, by ${own.credential}`;
    const lines = [MODES[own.mode], `you are ${who}`];
    const users = await unlessDenied(access.listUsers(context));
    if (users === undefined) {
      return printResult(context, options, own, [...lines, "only administrators see refusals"]);
    }
    const activity = await access.describeActivity(context);
    const byName = new Map(users.map((user) => [user.name, user]));
    const refusals = activity.refusals.filter((each) => !isSettled(each, byName.get(each.user)));
    if (own.mode === "report" && refusals.every(({ event }) => event !== "reported")) {
      lines.push("mode enforce would refuse nothing that the brokers have seen since their start");
    }
    const json = { ...own, refusals, silentBrokers: activity.silentBrokers };
    printResult(context, options, json, [...lines, ...tablesOf(refusals)]);
    noteSilent(context, activity);
  });
}

function tablesOf(refusals: readonly AccessRefusal[]): readonly string[] {
  return Object.entries(TITLES).flatMap(([event, title]) => {
    const rows = refusals
      .filter((refusal) => refusal.event === event)
      .map(({ user, needs, count, lastMs, peer }) => [user, needs, count, timeText(lastMs), peer]);
    const headings = ["user", "needs", "times", "last", "from"];
    return rows.length === 0 ? [] : ["", `${title}:`, formatTable(headings, rows)];
  });
}

/** Whether the user now has what it lacked. A need in unknown words counts as unsettled. */
function isSettled({ event, needs }: AccessRefusal, user: UserDescription | undefined): boolean {
  if (user === undefined || !user.isEnabled) return false;
  if (needs === "a log-in") {
    return event === "reported" && (user.name !== ANONYMOUS_USER || user.grants.length > 0);
  }
  // As in "read on topic payroll", "write on any topic" and "describe on the cluster".
  const [, wanted, article, kind, name = ""] =
    /^(\w+) on (any |the )?(\w+) ?(.*)$/.exec(needs) ?? [];
  const right = RIGHTS.find((each) => each === wanted);
  const resource = RESOURCES.find((each) => each === kind);
  if (right === undefined || resource === undefined) return false;
  const index = new GrantIndex(user.grants);
  return article === undefined
    ? index.allows(right, resource, name)
    : index.allowsAny(right, resource);
}
