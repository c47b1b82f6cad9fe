import type { TopicPartition } from "@stratalog/client";
import { type Command, Option } from "commander";
import { type ChangeOptions, WAITING_HELP, withChangeOptions } from "../shared/change-options.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { withFormatOptions } from "../shared/client-command.ts";
import { addBrokers, topicPartition } from "../shared/option-parsers.ts";
import type { RepairsOptions } from "./cluster-repairs.ts";

interface MoveOptions extends ChangeOptions {
  readonly from?: readonly number[];
  readonly to?: readonly number[];
  readonly cancel?: boolean;
}

/** Adds `strata cluster move`, `rebalance` and `repairs`. */
export function addReplicaCommands(cluster: Command, context: CliContext): void {
  addMove(cluster, context);
  addRebalance(cluster, context);
  addRepairs(cluster, context);
}

function addMove(cluster: Command, context: CliContext): void {
  withChangeOptions(cluster.command("move"))
    .description("Moves replicas of a partition to other brokers.")
    .argument("<partition>", "topic and partition, such as orders/3", topicPartition)
    .option("--from <brokers>", "brokers to move replicas from", addBrokers)
    .option(
      "--to <brokers>",
      "brokers to move replicas to; without --from, the full list with the preferred leader " +
        "first",
      addBrokers,
    )
    .addOption(new Option("--cancel", "cancel the move").conflicts(["from", "to", "dryRun"]))
    .addHelpText(
      "after",
      `
Examples:
  strata cluster move orders/3 --from 2 --to 4
  strata cluster move orders/3 --to 4,1,3
  strata cluster move orders/3 --cancel

Automatic rebalancing leaves a partition where you moved it.

${WAITING_HELP}`,
    )
    .action(async (place: TopicPartition, options: MoveOptions, command: Command) => {
      const { from, to } = options;
      if (to === undefined && options.cancel !== true)
        command.error("error: give --to or --cancel");
      if (from !== undefined && new Set(from).size !== to?.length) {
        command.error("error: --from and --to must name the same number of brokers");
      }
      const { cancelMove, move } = await import("./cluster-move.ts");
      const { runChange } = await import("./run-change.ts");
      await runChange(options, context, (admin, call) =>
        to === undefined
          ? cancelMove(admin, place, call)
          : move(admin, { ...place, from, to }, call),
      );
    });
}

function addRebalance(cluster: Command, context: CliContext): void {
  withChangeOptions(cluster.command("rebalance"))
    .description("Evens out disk use, replicas and preferred leaders across the brokers.")
    .addHelpText(
      "after",
      `
Examples:
  strata cluster rebalance --dry-run
  strata cluster rebalance

The cluster does this automatically unless auto.replica.rebalance.enable is false, but it moves
replicas because of their size only when a disk's use is above 70%. A dry run lists the next moves,
and what each broker holds before and after them. More moves may follow, such as changes of
preferred leader, which copy no data.

${WAITING_HELP}`,
    )
    .action(async (options: ChangeOptions) => {
      const { beginRebalance } = await import("./cluster-rebalance.ts");
      const { runChange } = await import("./run-change.ts");
      await runChange(options, context, beginRebalance);
    });
}

function addRepairs(cluster: Command, context: CliContext): void {
  withFormatOptions(cluster.command("repairs"))
    .description("Shows which replicas are moving or waiting to move, and why.")
    .option("--watch", "show progress until all moves are complete")
    .option(
      "--now",
      "replace unreachable or damaged replicas now, without waiting for repair.after.ms",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata cluster repairs
  strata cluster repairs --now --watch
  strata cluster repairs --json

Waiting moves start automatically. Blocked moves need your attention, and make the command exit with
code 10.`,
    )
    .action(async (options: RepairsOptions) => {
      const { runRepairs } = await import("./cluster-repairs.ts");
      await runRepairs(options, context);
    });
}
