import { type Command, Option } from "commander";
import { type FormatOptions, withFormatOptions } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { brokerNumber, duration } from "./option-parsers.ts";

/** Options of `strata cluster drain`. */
export interface DrainOptions extends FormatOptions {
  /** Milliseconds. */
  readonly for: number;
  readonly end?: boolean;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Adds `strata cluster drain`. */
export function addDrain(cluster: Command, context: CliContext): void {
  const time = new Option("--for <duration>", "how long, as in 30m or 2h; at most 24h");
  withFormatOptions(cluster.command("drain"))
    .description("Moves all leaderships away from a broker for maintenance, and keeps them away.")
    .argument("<broker>", "number of the broker", brokerNumber)
    .addOption(time.argParser(duration(DAY_MS)).default(HOUR_MS, "1h"))
    .addOption(new Option("--end", "end it now").conflicts("for"))
    .addHelpText(
      "after",
      `
Examples:
  strata cluster drain 2
  strata cluster drain 2 --for 4h
  strata cluster drain 2 --end

Ends by itself: when the time is over, and when the broker is restarted.
Ctrl-C ends only the waiting.
Exit code 10 when the broker still leads partitions that no other broker can lead.`,
    )
    .action(async (broker: number, options: DrainOptions) => {
      const { runDrain } = await import("../cluster/cluster-drain.ts");
      context.setExitCode(await runDrain(broker, options, context));
    });
}
