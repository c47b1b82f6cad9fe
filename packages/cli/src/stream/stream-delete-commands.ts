import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { destructive, dryRunOption, withFormatOptions } from "../shared/client-command.ts";
import { duration, expectedRevision } from "../shared/option-parsers.ts";
import type { StreamDeleteOptions, StreamErasureOptions } from "./run-stream-delete.ts";

const WAIT_MS_MAX = 24 * 86_400_000;

const DELETE_EXAMPLES = `
Examples:
  strata stream delete orders order-17 --expect 4711
  strata stream delete bank ann --erase --dry-run
  strata stream delete bank ann --erase --yes > receipt.json
  strata stream delete bank ann --erase --yes --wait

Without --erase, the key's events stay on disk. With it, the brokers remove them and the key's
snapshots for good, as the GDPR may require for personal data. The topic and its snapshot topics
need the setting erasure.ms, and you need the permission to manage them. The command then prints a
receipt for "strata stream erasure".

An erasure of a key that has no record at all exits with code 6, unless you pass --expect any.`;

const ERASURE_EXAMPLES = `
Examples:
  strata stream erasure < receipt.json
  strata stream erasure --wait --timeout 1h < receipt.json

A receipt is the output of "strata stream delete --erase", or the JSON of the SDK's result. The input
may have several, one in each line.

Exits with code 0 if the events have left all brokers and the archive. Otherwise it prints what is
missing, and exits with code 8. Brokers begin to erase after half of the topic's erasure.ms.`;

/** Adds `strata stream delete` and `strata stream erasure`. */
export function addStreamDeletion(stream: Command, context: CliContext): void {
  const deletion = withFormatOptions(destructive(stream.command("delete <topic> <key>"), context))
    .description("Deletes a key by appending a tombstone, and optionally erases its events.")
    .option(
      "--expect <revision>",
      "delete only if the key is at this revision; also none, some or any",
      expectedRevision,
    )
    .option("--erase", "also remove the key's events from all disks and the archive")
    .option("--yes", "confirm the erasure")
    .addOption(dryRunOption());
  withWaiting(deletion)
    .addHelpText("after", DELETE_EXAMPLES)
    .action(async (topic: string, key: string, options: StreamDeleteOptions) => {
      if (options.erase !== true && options.wait === true) {
        deletion.error("error: --wait needs --erase");
      }
      if (options.erase === true && options.yes !== true && options.dryRun !== true) {
        const events = `the events of ${JSON.stringify(key)} in ${topic}`;
        deletion.error(`error: this permanently erases ${events}; confirm with --yes`);
      }
      const { runStreamDelete } = await import("./run-stream-delete.ts");
      context.setExitCode(await runStreamDelete({ topic, key }, options, context));
    });
  withWaiting(withFormatOptions(stream.command("erasure [receipt]")))
    .description("Confirms that erased events are gone, or shows what the erasure waits for.")
    .addHelpText("after", ERASURE_EXAMPLES)
    .action(async (receipt: string | undefined, options: StreamErasureOptions) => {
      const { runStreamErasure } = await import("./run-stream-delete.ts");
      context.setExitCode(await runStreamErasure(receipt, options, context));
    });
}

function withWaiting(command: Command): Command {
  return command
    .option("--wait", "wait until the erasure is confirmed")
    .option(
      "--timeout <duration>",
      "with --wait, stop waiting after this long, such as 30m (default: no limit)",
      duration(WAIT_MS_MAX),
    )
    .hook("preAction", () => {
      const { wait, timeout } = command.opts<StreamErasureOptions>();
      if (timeout !== undefined && wait !== true) command.error("error: --timeout needs --wait");
    });
}
