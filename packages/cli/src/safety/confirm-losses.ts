import { createInterface } from "node:readline";
import { CommanderError } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { type LossOptions, selectedCluster } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";

/**
 * Warns of what a change loses, and throws unless the user agrees or has passed `--yes`.
 * `check` is the change's dry run, which spares the question if the brokers refuse the change.
 */
export async function confirmLosses(
  losses: readonly string[],
  check: () => Promise<unknown>,
  options: LossOptions,
  { output, signal }: CliContext,
): Promise<void> {
  if (losses.length === 0) return;
  await check();
  if (options.notice === undefined) output.note((await selectedCluster(options)).label);
  else options.notice.show();
  for (const loss of losses) output.note(`warning: ${loss}`);
  if (options.yes === true || options.dryRun === true) return;
  const canAsk = process.stdin.isTTY && process.stderr.isTTY;
  if (canAsk && (await isAgreed(signal))) return;
  const message = canAsk
    ? "nothing was changed"
    : "error: there is no terminal to ask whether you accept this loss; confirm with --yes";
  output.note(message);
  signal.throwIfAborted();
  throw new CommanderError(EXIT.usage, "strata.unconfirmed", message);
}

async function isAgreed(signal: AbortSignal): Promise<boolean> {
  // The terminal itself edits the line, and turns Ctrl-C into the signal.
  const lines = createInterface({ input: process.stdin, terminal: false, signal });
  process.stderr.write("Make this change? [y/N] ");
  const answer = await new Promise<string | undefined>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(undefined));
  });
  lines.close();
  if (answer === undefined) process.stderr.write("\n");
  return /^y(?:es)?$/i.test(answer?.trim() ?? "");
}
