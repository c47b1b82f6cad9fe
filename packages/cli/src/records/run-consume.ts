import { machineClock, machineTimers } from "@stratalog/base";
import type { ConsumerOptions, Stratalog } from "@stratalog/client";
import { type ConnectionOptions, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { EXIT } from "../output/exit-codes.ts";
import { noteWait } from "../output/note-wait.ts";
import {
  POSITION_HELP,
  type ReadPosition,
  parseReadPosition,
  warnOfPositions,
} from "./topic-position.ts";
import { printConsumed } from "./print-records.ts";
import { offsetsAt, type TopicReading } from "./offsets-at.ts";

/** Options of `strata consume`. */
export interface ConsumeCommandOptions extends ConnectionOptions {
  readonly group?: string;
  readonly from?: string;
  readonly max?: number;
  readonly uncommitted?: boolean;
  readonly json?: boolean;
}

/** Parses `--from`; returns a message when it is invalid. */
export function parseStart(options: ConsumeCommandOptions): ReadPosition | string {
  const { group, from = group === undefined ? "end" : "start" } = options;
  const start = parseReadPosition(from, machineClock.wallMs());
  if (start === undefined) return `--from ${from}: write ${POSITION_HELP}`;
  if (group !== undefined && start.kind !== "earliest" && start.kind !== "latest") {
    return `--from ${from}: a group starts at its committed offsets, so --from must be start or end`;
  }
  return start;
}

/** Runs `strata consume` until `max` records or Ctrl-C; resolves to its exit code. */
export async function runConsume(
  consume: {
    readonly topic: string;
    readonly start: ReadPosition;
    readonly options: ConsumeCommandOptions;
  },
  context: CliContext,
): Promise<number> {
  const { topic, start, options } = consume;
  const { uncommitted = false } = options;
  warnOfPositions(context.output, start);
  let text = waitText(topic, start);
  let count = 0;
  let isWriting = false;
  // A wait for the reader of the output counts as progress, because it is no wait for records.
  const wait = { text: () => text, count: () => (isWriting ? ++count : count) };
  await useClient(options, async (client) => {
    // This lookup needs no waiting note: the client itself warns while the topic is missing.
    const wanted =
      options.group === undefined
        ? await withoutGroup(client, start, { topic, uncommitted, signal: context.signal })
        : inGroup(options.group, topic, options.from === undefined ? undefined : start);
    const endWait = noteWait(context.output, wait, machineTimers);
    try {
      await using consumer = client.consumer({ ...wanted, uncommitted });
      // Closing the consumer ends a loop that waits for records.
      whenAborted(context.signal, () => void consumer.close());
      const onPrinted = (): void => {
        count++;
        isWriting = true;
        text = `Waiting for more records of ${topic}.`;
      };
      const onWritten = (): void => {
        isWriting = false;
      };
      await printConsumed(consumer, { ...options, onPrinted, onWritten }, context);
      // Closing commits too, but only this call fails the command if the commit is refused.
      if (options.group !== undefined && !context.signal.aborted) await consumer.commit();
    } finally {
      endWait();
    }
  });
  // Without --max, Ctrl-C is the regular end; with it, the command is incomplete.
  const isCutShort = context.signal.aborted && options.max !== undefined;
  return isCutShort ? EXIT.interrupted : EXIT.ok;
}

function waitText(topic: string, start: ReadPosition): string {
  if (start.kind !== "latest") return `Waiting for records of ${topic}.`;
  return `Waiting for new records of ${topic}; --from start prints the existing ones.`;
}

/** Without a start, the SDK refuses to replay records that the group may have chosen to skip. */
function inGroup(group: string, topic: string, start: ReadPosition | undefined): ConsumerOptions {
  if (start === undefined) return { group, topics: [topic] };
  return { group, topics: [topic], from: start.kind === "earliest" ? "earliest" : "latest" };
}

/** Options of a consumer without a group that reads every partition from `start`. */
async function withoutGroup(
  client: Stratalog,
  start: ReadPosition,
  reading: TopicReading,
): Promise<ConsumerOptions> {
  const found = await offsetsAt(client, start, reading);
  const assign = found.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  // A reader that only prints goes on after deleted records, with a warning.
  return { assign, autoOffsetReset: "latest" };
}
