import type { Command } from "commander";
import { dryRunOption, type FormatOptions, withFormatOptions } from "./client-command.ts";

/** Options of every command that moves replicas. */
export interface ChangeOptions extends FormatOptions {
  readonly dryRun?: boolean;
  readonly wait: boolean;
}

/** The end of the help of these commands. */
export const WAITING_HELP = `Ctrl-C stops waiting but does not cancel the change. Run the same command to wait again. Exits with
code 10 if the change is blocked, and with code 6 if another change replaced it.`;

/** Adds `--dry-run`, `--no-wait`, the connection flags and `-o`. */
export function withChangeOptions(command: Command): Command {
  return withFormatOptions(command)
    .addOption(dryRunOption())
    .option("--no-wait", "do not wait until the change is complete");
}
