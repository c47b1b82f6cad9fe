import type { Admin, RepairsDescription } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import type { Goal } from "./await-goal.ts";
import { repairsSummary, repairsTable } from "./repairs-text.ts";
import { runChange } from "./run-change.ts";

const AT_REST: Goal = {
  text: "all replicas are where they belong",
  includes: () => true,
  check: async (left) => (left.length === 0 ? "done" : "pending"),
};

/** Options of `strata cluster repairs`. */
export interface RepairsOptions extends FormatOptions {
  readonly watch?: boolean;
  readonly now?: boolean;
}

/** Runs `strata cluster repairs`. */
export async function runRepairs(options: RepairsOptions, context: CliContext): Promise<void> {
  const ask = (admin: Admin): Promise<RepairsDescription> =>
    options.now === true
      ? admin.repairNow({ signal: context.signal })
      : admin.describeRepairs({ signal: context.signal });
  if (options.watch === true) {
    return runChange({ ...options, wait: true }, context, async (admin) => {
      const view = await ask(admin);
      return { text: textOf(view), json: {}, ...(view.repairs.length > 0 && { goal: AT_REST }) };
    });
  }
  const view = await useClient(options, (client) => ask(client.admin()));
  context.output.line(
    options.output === "json" ? JSON.stringify(view, undefined, 2) : textOf(view),
  );
  if (view.counts.blocked > 0) context.setExitCode(EXIT.unhealthy);
}

function textOf(view: RepairsDescription): string {
  const summary = repairsSummary(view);
  return view.repairs.length === 0 ? summary : `${summary}\n${repairsTable(view.repairs)}`;
}
