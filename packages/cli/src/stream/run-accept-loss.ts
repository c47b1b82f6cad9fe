import { ACCEPTED_STARTS } from "@stratalog/metadata";
import { EXIT } from "../output/exit-codes.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";

/** Runs `strata stream accept-loss` and resolves to its exit code. */
export async function runAcceptLoss(
  topic: string,
  options: FormatOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const accepted = await useClient(options, async (client) => {
    const starts = await client.admin().listOffsets({ topic, at: "earliest" }, { signal });
    const moved = starts.filter(({ offset }) => offset > 0n);
    const value = moved.map(({ partition, offset }) => `${partition}:${offset}`).join();
    if (moved.length > 0) {
      await client.admin().alterConfig(topic, { set: { [ACCEPTED_STARTS]: value } }, { signal });
    }
    return moved.map(({ partition, offset }) => ({ partition, offset: String(offset) }));
  });
  const rows = accepted.map(({ partition, offset }) => [partition, offset]);
  await printOutput(context, options, { json: accepted, headings: ["partition", "start"], rows });
  output.note(
    accepted.length > 0
      ? `the entities of ${topic} now consist of the events that are left`
      : `${topic} still has its first records, so nothing was changed`,
  );
  return EXIT.ok;
}
