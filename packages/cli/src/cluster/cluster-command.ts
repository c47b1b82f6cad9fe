import type { UpgradeAction } from "@stratalog/client";
import { Argument, type Command } from "commander";
import { type FormatOptions, withFormatOptions } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import type { ClusterHealthOptions } from "./cluster-health.ts";
import { addDrain } from "./drain-command.ts";
import { addMembershipCommands } from "./membership-commands.ts";
import { valuesOf, wholeNumber } from "../shared/option-parsers.ts";
import { addReplicaCommands } from "./replica-commands.ts";
import { addRecover } from "./recover-command.ts";
import { addRestore } from "./restore-command.ts";
import { addScrub } from "./scrub-command.ts";

/** Adds `strata cluster`. */
export function addClusterCommand(program: Command, context: CliContext): void {
  const cluster = program
    .command("cluster")
    .summary("inspect, resize, repair and upgrade the cluster")
    .description(
      "Shows the state of the cluster, and manages its size, repairs, maintenance and upgrades.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster status
  strata cluster health --wait 60
  strata cluster repairs
  strata cluster scrub --wait
  strata cluster decommission 4
  strata cluster drain 2
  strata cluster upgrade`,
    );
  withFormatOptions(cluster.command("status"))
    .description("Shows each broker with its partitions and replication lag.")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster status
  strata cluster status --brokers 127.0.0.1:9105,127.0.0.1:9115 -o json

"leads" and "holds" count partitions, including internal ones. "behind" is the number of batches
that the broker has not replicated yet. "moving" is the number of replicas moving to or from the
broker. "level" is the highest feature level that its release supports.`,
    )
    .action(async (options: FormatOptions) => {
      const { showStatus } = await import("./cluster-status.ts");
      await showStatus(options, context);
    });
  addHealth(cluster, context);
  addMembershipCommands(cluster, context);
  addReplicaCommands(cluster, context);
  addScrub(cluster, context);
  addDrain(cluster, context);
  addUpgrade(cluster, context);
  addRecover(cluster, context);
  addRestore(cluster, context);
}

function addHealth(cluster: Command, context: CliContext): void {
  withFormatOptions(cluster.command("health"))
    .description(
      "Checks the cluster. Exits with 10 for a problem, and with 11 if data is in danger.",
    )
    .option(
      "--wait <seconds>",
      "wait up to this long for the cluster's problems to end",
      wholeNumber(0, 3_600),
      0,
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster health
  strata cluster health --wait 60 && ./deploy.sh

A healthy cluster has a controller, a leader for every partition, and all replicas in sync. No
broker is fenced, no replica is damaged or lost, no disk is full and no repair is blocked.
Compaction and tiered storage work. Replica moves that are not repairs do not count as problems.

Without such a problem, the exit code is 11 if data is lost or in danger, as with a damaged range
that has no good copy, kept files, an overdue erasure or an expired certificate. A danger needs an
operator, so --wait does not wait for it to end. A rolling restart may go on after 0 and after 11.

Warnings do not change the exit code. They report risks, such as uploads or compaction that do not
advance, overdue scrubs, and the largest topics on a full disk. Once all brokers have completed a
scrub, a note gives its time.`,
    )
    .action(async (options: ClusterHealthOptions) => {
      const { checkHealth } = await import("./cluster-health.ts");
      context.setExitCode(await checkHealth(options, context));
    });
}

function addBroker(text: string, previous: readonly number[] = []): readonly number[] {
  return [...previous, ...valuesOf(text).map(wholeNumber(1, 65_535))];
}

function addUpgrade(cluster: Command, context: CliContext): void {
  const action = new Argument("[action]", "the change to make; omit it to show the current state");
  withFormatOptions(cluster.command("upgrade"))
    .description(
      "Shows the cluster's feature level and the levels that each broker supports, or " +
        "controls when the level is raised.",
    )
    .addArgument(action.choices(["finish", "hold", "resume"]))
    .option("--without <broker>", "finish even though this broker is lost (repeatable)", addBroker)
    .addHelpText(
      "after",
      `
Examples:
  strata cluster upgrade
  strata cluster upgrade hold
  strata cluster upgrade finish
  strata cluster upgrade finish --without 3

The level is raised automatically once every broker has run the new release for a day. Until then
you can roll any broker back to the previous release. "finish" raises the level now. "hold" keeps
the current level until you run "finish" or "resume".`,
    )
    .action(async (chosen: UpgradeAction | undefined, options: FormatOptions) => {
      const { runUpgrade } = await import("./cluster-upgrade.ts");
      await runUpgrade(chosen, options, context);
    });
}
