import { noteLimitedList } from "../access/list-note.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import type { QueueNameOptions } from "./queue-options.ts";
import { formatSpan } from "../output/figures.ts";
import { describeQueues, queueAsJson } from "../shared/find-queues.ts";
import { STATES } from "./queue-text.ts";
import { throttleNote } from "./throttle-text.ts";

/** Runs `strata queue list`. */
export async function runQueueList(
  options: FormatOptions & QueueNameOptions,
  context: CliContext,
): Promise<void> {
  const { topic } = options;
  const queues = await useClient(options, async (client) => {
    const listed = await client
      .admin()
      .listQueues({ ...(topic && { topic }), signal: context.signal });
    if (listed.length === 0) await noteLimitedList(client, { things: "queues" }, context);
    return await describeQueues(client, listed, context);
  });
  await printOutput(context, options, {
    json: queues.map(queueAsJson),
    headings: ["queue", "topic", ...STATES, "oldest", "note"],
    rows: queues.map(({ name, topic, counts, isPaused, bounds, throttle }) => [
      name,
      topic,
      ...STATES.map((state) => counts[state]),
      counts.waiting === 0 ? "-" : formatSpan(counts.oldestMs),
      [
        ...(isPaused ? ["paused"] : []),
        ...(throttle ? [throttleNote(throttle)] : []),
        ...bounds.map((bound) => `at bound "${bound}"`),
      ].join(", "),
    ]),
  });
}
