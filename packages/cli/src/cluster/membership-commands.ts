import { type Command, Option } from "commander";
import { type ChangeOptions, WAITING_HELP, withChangeOptions } from "../shared/change-options.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { destructive, type FormatOptions, withFormatOptions } from "../shared/client-command.ts";
import { addBrokers, brokerNumber, hostName } from "../shared/option-parsers.ts";
import type { AddOptions } from "./cluster-add.ts";

/** Options of `strata cluster decommission`. */
export interface DecommissionOptions extends ChangeOptions {
  readonly cancel?: boolean;
}

/** Options of `strata cluster replace`. */
export interface ReplaceOptions extends FormatOptions {
  readonly dryRun?: boolean;
  readonly acceptLoss?: boolean;
}

/** Adds `strata cluster add`, `decommission`, `resize` and `replace`. */
export function addMembershipCommands(cluster: Command, context: CliContext): void {
  addAdd(cluster, context);
  addDecommission(cluster, context);
  addResize(cluster, context);
  addReplace(cluster, context);
}

function addAdd(cluster: Command, context: CliContext): void {
  withFormatOptions(cluster.command("add"))
    .description("Prints a configuration file for a new broker of this cluster.")
    .argument("<broker>", "an id that no broker in the cluster uses", brokerNumber)
    .requiredOption(
      "--host <host>",
      "the host at which other brokers and clients reach the new broker",
      hostName,
    )
    .option(
      "--data <dir>",
      "the broker's data directory (default: /var/lib/stratalog, or broker-N on loopback)",
    )
    .option("--rack <name>", "the broker's rack or availability zone")
    .option("--machine <name>", "the physical machine, if --host names a container")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster add 4 --host log-4 --rack b > broker.yaml
  strata cluster add 4 --host 127.0.0.1 > broker-4.yaml

The file has the cluster's seeds, its listeners, and the settings of its archive without the keys.
The cluster does not change until you start the new broker. The broker then receives its share of
the replicas automatically.`,
    )
    .action(async (broker: number, options: AddOptions) => {
      const { runAdd } = await import("./cluster-add.ts");
      await runAdd(broker, options, context);
    });
}

function addDecommission(cluster: Command, context: CliContext): void {
  withChangeOptions(destructive(cluster.command("decommission"), context))
    .description(
      "Moves all replicas off the given brokers, and removes the brokers from the cluster.",
    )
    .argument("<brokers...>", "ids of the brokers", addBrokers)
    .addOption(
      new Option("--cancel", "cancel the decommission and keep the brokers").conflicts("dryRun"),
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster decommission 4 --dry-run
  strata cluster decommission 4 5
  strata cluster decommission 4 --cancel

This also works for a broker that is permanently lost. Its id can join again later with an empty
data directory.

${WAITING_HELP}`,
    )
    .action(async (brokers: readonly number[], options: DecommissionOptions) => {
      const { decommission } = await import("./cluster-decommission.ts");
      const { runChange } = await import("./run-change.ts");
      await runChange(options, context, (admin, call) =>
        decommission(admin, brokers, { ...call, cancel: options.cancel }),
      );
    });
}

function addResize(cluster: Command, context: CliContext): void {
  withChangeOptions(destructive(cluster.command("resize"), context))
    .description(
      "Shrinks the cluster by decommissioning every broker whose id is above the given size.",
    )
    .argument("<size>", "number of brokers to keep", brokerNumber)
    .addHelpText(
      "after",
      `
Examples:
  strata cluster resize 3 --dry-run
  strata cluster resize 3

Use this when brokers are numbered from 1, like the pods of a StatefulSet. The command does not
start brokers. If a broker that you keep is being decommissioned, it cancels that decommission.

${WAITING_HELP}`,
    )
    .action(async (size: number, options: ChangeOptions) => {
      const { resize } = await import("./cluster-resize.ts");
      const { runChange } = await import("./run-change.ts");
      await runChange(options, context, (admin, call) => resize(admin, size, call));
    });
}

function addReplace(cluster: Command, context: CliContext): void {
  withFormatOptions(destructive(cluster.command("replace"), context))
    .description(
      "Abandons a broker's data directory, so that the broker can rejoin with an empty one.",
    )
    .argument("<broker>", "id of the broker", brokerNumber)
    .option("--dry-run", "show what would happen without changing anything")
    .option(
      "--accept-loss",
      "proceed even if some partitions have no majority without that directory",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster replace 3 --dry-run
  strata cluster replace 3 && strata cluster health --wait 3600

You cannot undo this: the cluster refuses the old directory from then on.`,
    )
    .action(async (broker: number, options: ReplaceOptions) => {
      const { replace } = await import("./cluster-replace.ts");
      const { runChange } = await import("./run-change.ts");
      const acceptLoss = options.acceptLoss === true;
      await runChange({ ...options, wait: false }, context, (admin, call) =>
        replace(admin, broker, { ...call, acceptLoss }),
      );
    });
}
