import type { CliContext } from "../shared/cli-context.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import type { QueueNameOptions } from "./queue-options.ts";
import { EXIT } from "../output/exit-codes.ts";
import { scheduleAsJson, schedulesText, summaryText } from "./schedule-text.ts";

/** Options of `strata queue schedule`. */
export interface QueueScheduleOptions extends FormatOptions, QueueNameOptions, DryRunFlag {
  readonly cron?: string;
  readonly timeZone?: string;
  readonly every?: number;
  readonly value?: string;
  readonly key?: string;
  readonly header?: readonly (readonly [string, string])[];
  readonly priority?: number;
  readonly attempts?: number;
  readonly backoff?: number;
}

/** Runs `strata queue schedule`. */
export async function runSchedule(
  queue: string,
  name: string,
  options: QueueScheduleOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const { topic, cron, timeZone, key, value, priority, attempts, dryRun = false } = options;
  const headers = (options.header ?? []).map(([key, value]) => ({ key, value }));
  const job = { key, value, headers, priority, attempts, backoffMs: options.backoff };
  const wanted = { name, cron, timeZone, everyMs: options.every, ...job };
  const schedule = await useClient(options, (client) =>
    client.queue({ name: queue, topic }).schedule(wanted, { signal, dryRun }),
  );
  if (options.output === "json") {
    await printOutput(context, options, { json: schedule, headings: [], rows: [] });
  } else {
    const verb = dryRun ? "would schedule" : "scheduled";
    output.line(`${verb} ${name} on ${queue}: ${summaryText(schedule)}`);
  }
  if (dryRun) output.note(DRY_RUN_NOTE);
}

/** Runs `strata queue schedules`. */
export async function runSchedules(
  queue: string,
  options: FormatOptions & QueueNameOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const schedules = await useClient(options, (client) =>
    client.queue({ name: queue, topic: options.topic }).schedules({ signal }),
  );
  if (options.output !== "json") return output.line(schedulesText(schedules));
  const json = schedules.map(scheduleAsJson);
  await printOutput(context, options, { json, headings: [], rows: [] });
}

/** Options of `strata queue unschedule`. */
export interface UnscheduleOptions extends QueueNameOptions, DryRunFlag {
  readonly ifExists?: boolean;
}

/** Runs `strata queue unschedule`; resolves to its exit code. */
export async function runUnschedule(
  queue: string,
  name: string,
  options: UnscheduleOptions,
  { output, signal }: CliContext,
): Promise<number> {
  const { topic, dryRun = false, ifExists = false } = options;
  const existed = await useClient(options, (client) =>
    client.queue({ name: queue, topic }).unschedule(name, { signal, dryRun }),
  );
  if (!existed) {
    output.note(`strata: ${queue} has no schedule ${name}`);
    return ifExists ? EXIT.ok : EXIT.notFound;
  }
  output.line(`${dryRun ? "would delete" : "deleted"} the schedule ${name} of ${queue}`);
  if (dryRun) output.note(DRY_RUN_NOTE);
  return EXIT.ok;
}
