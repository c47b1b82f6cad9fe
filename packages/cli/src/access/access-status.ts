import type { AccessMode } from "@stratalog/access";
import type { AccessRefusal } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import type { FormatOptions } from "../shared/client-command.ts";
import { formatTable } from "../output/table.ts";
import { noteSilent, printResult, timeText, useAccess } from "./access-run.ts";
import { isGrantedSince } from "./granted-since.ts";
import { unlessDenied } from "./unless-denied.ts";

const MODES: Readonly<Record<AccessMode, string>> = {
  open: "mode open: every client may do everything",
  report: "mode report: permissions are checked and recorded, but not enforced",
  enforce: "mode enforce: clients need permission for what they do",
};

const TITLES = {
  reported: "mode enforce would refuse",
  denied: "refused",
  "log-in-failed": "failed logins",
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

/** Runs `strata access status`. Refusals of what was granted since are left out. */
export async function showAccess(options: FormatOptions, context: CliContext): Promise<void> {
  await useAccess(options, async (access) => {
    const own = await access.describe({ signal: context.signal });
    const who = own.credential === "none" ? "not logged in" : `${own.user}, by ${own.credential}`;
    const lines = [MODES[own.mode], `you are ${who}`];
    const users = await unlessDenied(access.listUsers({ signal: context.signal }));
    if (users === undefined) {
      return printResult(context, options, own, [
        ...lines,
        "only administrators can see denied requests",
      ]);
    }
    const activity = await access.describeActivity({ signal: context.signal });
    const byName = new Map(users.map((user) => [user.name, user]));
    const refusals = activity.refusals.filter(
      (each) => !isGrantedSince(each, byName.get(each.user)),
    );
    if (own.mode === "report" && refusals.every(({ event }) => event !== "reported")) {
      lines.push(
        "mode enforce would refuse none of the requests that the brokers have seen since " +
          "they started",
      );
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
