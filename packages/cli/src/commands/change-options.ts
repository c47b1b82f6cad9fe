import type { Command } from "commander";
import { dryRunOption, type FormatOptions, withFormatOptions } from "./client-command.ts";

/** Options of every command that moves replicas. */
export interface ChangeOptions extends FormatOptions {
  readonly dryRun?: boolean;
  readonly wait: boolean;
}

/** The end of the help of these commands. */
export const WAITING_HELP = `Ctrl-C ends only the waiting; the same command waits again.
Exit code 10 when the change cannot go on without you, 6 when another change has replaced it.`;

/** Adds `--dry-run`, `--no-wait`, the connection flags and `-o`. */
export function withChangeOptions(command: Command): Command {
  return withFormatOptions(command)
    .addOption(dryRunOption())
    .option("--no-wait", "do not wait until the change is complete");
}
