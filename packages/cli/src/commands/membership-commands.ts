import { type Command, Option } from "commander";
import { type ChangeOptions, WAITING_HELP, withChangeOptions } from "./change-options.ts";
import type { CliContext } from "./cli-context.ts";
import { type FormatOptions, withFormatOptions } from "./client-command.ts";
import { addBrokers, brokerNumber, hostName } from "./option-parsers.ts";

/** Options of `strata cluster add`. */
export interface AddOptions extends FormatOptions {
  readonly host: string;
  readonly data?: string;
  readonly rack?: string;
  readonly machine?: string;
}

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
    .description("Prints the configuration of a new broker for this cluster.")
    .argument("<broker>", "a number that no broker of the cluster has", brokerNumber)
    .requiredOption("--host <host>", "where brokers and clients reach its machine", hostName)
    .option(
      "--data <dir>",
      "its data directory (default: /var/lib/stratalog; broker-N on loopback)",
    )
    .option("--rack <name>", "its failure domain")
    .option("--machine <name>", "its machine, where --host names only a container")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster add 4 --host log-4 --rack b > broker.yaml
  strata cluster add 4 --host 127.0.0.1 > broker-4.yaml

Nothing changes until that broker starts. It then gets its share of the replicas by itself.`,
    )
    .action(async (broker: number, options: AddOptions) => {
      const { runAdd } = await import("../cluster/cluster-add.ts");
      await runAdd(broker, options, context);
    });
}

function addDecommission(cluster: Command, context: CliContext): void {
  withChangeOptions(cluster.command("decommission"))
    .description("Moves all replicas away from brokers, and removes them.")
    .argument("<brokers...>", "numbers of the brokers", addBrokers)
    .addOption(new Option("--cancel", "let them stay").conflicts("dryRun"))
    .addHelpText(
      "after",
      `
Examples:
  strata cluster decommission 4 --dry-run
  strata cluster decommission 4 5
  strata cluster decommission 4 --cancel

Also for a broker that is lost. Its number can join again, with an empty data directory.
${WAITING_HELP}`,
    )
    .action(async (brokers: readonly number[], options: DecommissionOptions) => {
      const { decommission } = await import("../cluster/cluster-decommission.ts");
      const { runChange } = await import("../cluster/run-change.ts");
      await runChange(options, context, (admin, call) =>
        decommission(admin, brokers, { ...call, cancel: options.cancel }),
      );
    });
}

function addResize(cluster: Command, context: CliContext): void {
  withChangeOptions(cluster.command("resize"))
    .description("Decommissions all brokers but those from 1 to a number.")
    .argument("<size>", "how many brokers stay", brokerNumber)
    .addHelpText(
      "after",
      `
Examples:
  strata cluster resize 3 --dry-run
  strata cluster resize 3

For brokers numbered from 1, such as the pods of a StatefulSet. It starts no broker, and cancels
the decommission of those that stay.
${WAITING_HELP}`,
    )
    .action(async (size: number, options: ChangeOptions) => {
      const { resize } = await import("../cluster/cluster-resize.ts");
      const { runChange } = await import("../cluster/run-change.ts");
      await runChange(options, context, (admin, call) => resize(admin, size, call));
    });
}

function addReplace(cluster: Command, context: CliContext): void {
  withFormatOptions(cluster.command("replace"))
    .description("Gives up the data directory of a broker, so that it may join with an empty one.")
    .argument("<broker>", "number of the broker", brokerNumber)
    .option("--dry-run", "say what would happen, and change nothing")
    .option("--accept-loss", "also when partitions have no majority without that directory")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster replace 3 --dry-run
  strata cluster replace 3 && strata cluster health --wait 3600

This cannot be taken back: the old directory is refused from then on.`,
    )
    .action(async (broker: number, options: ReplaceOptions) => {
      const { replace } = await import("../cluster/cluster-replace.ts");
      const { runChange } = await import("../cluster/run-change.ts");
      const acceptLoss = options.acceptLoss === true;
      await runChange({ ...options, wait: false }, context, (admin, call) =>
        replace(admin, broker, { ...call, acceptLoss }),
      );
    });
}
