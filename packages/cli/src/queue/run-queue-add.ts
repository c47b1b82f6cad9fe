import { encodeUtf8, machineClock } from "@stratalog/base";
import { jobHeaders } from "@stratalog/client";
import { JOB_HEADERS } from "@stratalog/record-batch";
import type { ProduceCommandOptions } from "../records/produce-options.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { badLine } from "../records/bad-line.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import type { InputHeaders } from "../records/input-record.ts";
import { sendInput } from "../records/run-produce.ts";
import { timeInWords } from "../records/time-text.ts";
import type { QueueNameOptions } from "./queue-options.ts";
import { addressOf } from "./queue-text.ts";

/** Options of `strata queue add`. */
export interface QueueAddOptions extends ProduceCommandOptions, QueueNameOptions {
  readonly delay?: number;
  readonly at?: number;
  readonly priority?: number;
  readonly attempts?: number;
  readonly backoff?: number;
  readonly printAddress?: boolean;
}

/** Runs `strata queue add` and resolves to its exit code. It ends early as `strata produce` does. */
export async function runQueueAdd(
  name: string,
  options: QueueAddOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  let clock = (): number => machineClock.wallMs();
  const headersOf = timedHeaders(options, () => clock());
  const onPlace = (partition: number, offset: number): void => {
    if (options.printAddress === true) output.line(addressOf({ partition, offset }));
  };
  const { run, isPaused } = await useClient(options, async (client) => {
    const queue = client.queue({ name, topic: options.topic });
    const { topic, isPaused } = await queue.settings({ signal });
    if (options.delay !== undefined) clock = await client.checkedClock();
    const request = { topic, options, context, headersOf, onPlace };
    return { run: await sendInput(client, request), isPaused };
  });
  if (signal.aborted) {
    output.note(run.describe());
    return EXIT.interrupted;
  }
  const { storedCount, newCount, emptyCount, firstStored } = run;
  const only = storedCount === 1 && newCount === 1 ? firstStored : undefined;
  const jobs = only === undefined ? formatCounted(newCount, "job") : `job ${addressOf(only)}`;
  output.note(`${jobs} added to ${name}${dueText(options)}${run.duplicatesText}`);
  if (emptyCount > 0) output.note(`strata: ${formatCounted(emptyCount, "empty line")} added too`);
  if (isPaused) output.note(`strata: ${name} is paused`);
  return EXIT.ok;
}

/**
 * Returns a function that adds the job options of the flags to a line's headers. It refuses a
 * header that would make the job a dead letter.
 */
function timedHeaders(
  { delay: delayMs, at, priority, attempts, backoff: backoffMs }: QueueAddOptions,
  clock: () => number,
): (own: InputHeaders, line: number) => InputHeaders {
  const headersAt = (nowMs: number): InputHeaders =>
    Object.entries(jobHeaders({ delayMs, at, priority, attempts, backoffMs }, nowMs)).map(
      ([key, value]) => ({
        key,
        value: encodeUtf8(value),
      }),
    );
  let madeMs = clock();
  let timing = headersAt(madeMs);
  return (own, line) => {
    const nowMs = delayMs === undefined ? madeMs : clock();
    if (nowMs !== madeMs) [madeMs, timing] = [nowMs, headersAt(nowMs)];
    const kept = own.filter(({ key }) => !timing.some((each) => each.key === key));
    for (const { key, value } of kept) {
      const reader = JOB_HEADERS.get(key);
      if (reader === undefined || reader.parse(value) !== undefined) continue;
      throw badLine(line, `has a header ${key} that is not ${reader.form}`);
    }
    return [...kept, ...timing];
  };
}

function dueText({ delay, at }: QueueAddOptions): string {
  if (at === undefined) return delay === undefined ? "" : `, due in ${durationAsFlag(delay)}`;
  return `, due ${at > machineClock.wallMs() ? "on" : "since"} ${timeInWords(at)}`;
}
