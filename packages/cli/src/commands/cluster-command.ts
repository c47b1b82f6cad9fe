import type { UpgradeAction } from "@stratalog/client";
import { Argument, type Command } from "commander";
import { type FormatOptions, withFormatOptions } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { addDrain } from "./drain-command.ts";
import { addMembershipCommands } from "./membership-commands.ts";
import { valuesOf, wholeNumber } from "./option-parsers.ts";
import { addReplicaCommands } from "./replica-commands.ts";
import { addRecover } from "./recover-command.ts";
import { addRestore } from "./restore-command.ts";

/** Options of `strata cluster health`. */
export interface ClusterHealthOptions extends FormatOptions {
  readonly wait: number;
}

/** Adds `strata cluster`. */
export function addClusterCommand(program: Command, context: CliContext): void {
  const cluster = program
    .command("cluster")
    .summary("show, grow, shrink, repair and upgrade the cluster")
    .description("Shows the cluster, and directs its growth, repairs, maintenance and upgrades.")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster status
  strata cluster health --wait 60
  strata cluster repairs
  strata cluster decommission 4
  strata cluster drain 2
  strata cluster upgrade`,
    );
  withFormatOptions(cluster.command("status"))
    .description("Shows the brokers with their partitions and the lag of their replicas.")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster status
  strata cluster status --brokers 127.0.0.1:9105,127.0.0.1:9115 -o json

"leads" and "holds" include internal partitions. "behind" is the number of batches that a broker has
not replicated yet, "moving" the number of replicas that come or go, "level" the highest feature level
of its release.`,
    )
    .action(async (options: FormatOptions) => {
      const { showStatus } = await import("../cluster/cluster-status.ts");
      await showStatus(options, context);
    });
  withFormatOptions(cluster.command("health"))
    .description("Lists the problems of the cluster; exit code 10 when there are any.")
    .option(
      "--wait <seconds>",
      "wait up to this long for a healthy cluster",
      wholeNumber(0, 3_600),
      0,
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster health
  strata cluster health --wait 60 && ./deploy.sh

Healthy: there is a controller, no broker is fenced, every partition has a leader, all replicas are
in sync, none is damaged or lost, no disk is full, compaction and the archive work, and no repair is
blocked. Other moves are no problem.`,
    )
    .action(async (options: ClusterHealthOptions) => {
      const { checkHealth } = await import("../cluster/cluster-health.ts");
      context.setExitCode(await checkHealth(options, context));
    });
  addMembershipCommands(cluster, context);
  addReplicaCommands(cluster, context);
  addDrain(cluster, context);
  addUpgrade(cluster, context);
  addRecover(cluster, context);
  addRestore(cluster, context);
}

function addBroker(text: string, previous: readonly number[] = []): readonly number[] {
  return [...previous, ...valuesOf(text).map(wholeNumber(1, 65_535))];
}

function addUpgrade(cluster: Command, context: CliContext): void {
  const action = new Argument("[action]", "change it; without an action it is only shown");
  withFormatOptions(cluster.command("upgrade"))
    .description("Shows the feature level and what each broker supports, or changes its rise.")
    .addArgument(action.choices(["finish", "hold", "resume"]))
    .option(
      "--without <broker>",
      "finish although this broker is lost; may be given again",
      addBroker,
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster upgrade
  strata cluster upgrade hold
  strata cluster upgrade finish
  strata cluster upgrade finish --without 3

The level rises by itself once every broker has run the new release for a day. Until then each
broker can go back to the release before. "finish" raises the level now, "hold" keeps it until
"finish" or "resume".`,
    )
    .action(async (chosen: UpgradeAction | undefined, options: FormatOptions) => {
      const { runUpgrade } = await import("../cluster/cluster-upgrade.ts");
      await runUpgrade(chosen, options, context);
    });
}
