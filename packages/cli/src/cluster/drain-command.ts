import { type Command, Option } from "commander";
import { withFormatOptions } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { brokerNumber, duration } from "../shared/option-parsers.ts";
import type { DrainOptions } from "./cluster-drain.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Adds `strata cluster drain`. */
export function addDrain(cluster: Command, context: CliContext): void {
  const time = new Option(
    "--for <duration>",
    "how long to keep the broker drained, such as 30m or 2h (at most 24h)",
  );
  withFormatOptions(cluster.command("drain"))
    .description(
      "Moves partition leadership away from a broker and keeps it away during maintenance.",
    )
    .argument("<broker>", "id of the broker", brokerNumber)
    .addOption(time.argParser(duration(DAY_MS)).default(HOUR_MS, "1h"))
    .addOption(new Option("--end", "end the drain now").conflicts("for"))
    .addHelpText(
      "after",
      `
Examples:
  strata cluster drain 2
  strata cluster drain 2 --for 4h
  strata cluster drain 2 --end

A drain ends automatically when its time is up or the broker restarts. Ctrl-C stops waiting but does
not end the drain. Exits with code 10 if the broker still leads partitions that no other broker can
lead.`,
    )
    .action(async (broker: number, options: DrainOptions) => {
      const { runDrain } = await import("./cluster-drain.ts");
      context.setExitCode(await runDrain(broker, options, context));
    });
}
