import type { UserQuota } from "@stratalog/client";
import type { Command } from "commander";
import { addSubcommand, examples } from "./access-subcommand.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { destructive, dryRunOption, type FormatOptions } from "../shared/client-command.ts";
import { byteRate, wholeNumber } from "../shared/option-parsers.ts";

const LIMITS = ["produce", "fetch", "requests", "connections"] as const;
const count = wholeNumber(1, 1_000_000_000);
const load = () => import("./run-quota.ts");

/** Adds `strata quota`. */
export function addQuotaCommand(program: Command, context: CliContext): void {
  const quota = program
    .command("quota")
    .summary("set per-user rate and connection limits")
    .description(
      "Limits how much of each broker a user can use. A user who exceeds a rate is throttled.",
    )
    .addHelpText("after", examples(["quota set shop --produce 10MB/s", "quota list"]));
  addSubcommand(
    quota,
    "set <user>",
    "Sets the given limits for a user. The user's other limits are not affected.",
    examples(
      ["quota set shop --produce 10MB/s --requests 500/s", "quota set default --fetch 50MiB/s"],
      "The limits of the name `default` apply to every user who has no limit of their own.",
    ),
  )
    .option("--produce <rate>", "maximum write rate, such as 10MB/s", byteRate)
    .option("--fetch <rate>", "maximum read rate, such as 50MiB/s", byteRate)
    .option("--requests <rate>", "maximum request rate, such as 500/s", (text) =>
      count(text.replace(/\/s$/, "")),
    )
    .option(
      "--connections <count>",
      "maximum number of open connections; one client uses several",
      count,
    )
    .action(async (user: string, options: FormatOptions & UserQuota, command: Command) => {
      const given = LIMITS.filter((limit) => limit in options);
      if (given.length === 0) command.error("error: name a limit, such as --produce 10MB/s");
      const change = Object.fromEntries(given.map((limit) => [limit, options[limit]]));
      await (await load()).changeQuota(user, change, options, context);
    });
  addSubcommand(
    quota,
    "list [user]",
    "Lists the limits, with the current usage on the busiest broker.",
    examples(["quota list", "quota list shop -o json"]),
  ).action(async (user: string | undefined, options: FormatOptions) =>
    (await load()).listQuotas(user, options, context),
  );
  const remove = addSubcommand(
    quota,
    "remove <user>",
    "Removes the given limits from a user, or all limits if you give none.",
    examples(["quota remove shop", "quota remove default --fetch"]),
  );
  for (const limit of LIMITS) remove.option(`--${limit}`, `remove the ${limit} limit`);
  destructive(remove, context).addOption(dryRunOption());
  remove.action(async (user: string, options: FormatOptions) => {
    const given = LIMITS.filter((limit) => limit in options);
    const change = Object.fromEntries(
      (given.length > 0 ? given : LIMITS).map((limit) => [limit, 0]),
    );
    await (await load()).changeQuota(user, change, options, context);
  });
}
