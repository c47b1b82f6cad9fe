import { inertLine, machineClock } from "@stratalog/base";
import type { JobFilter, JobByKey, JobStatus, QueuedJob } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import type { NamedJob, JobFilterOptions, QueueNameOptions } from "./queue-options.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { recordAsJson } from "../records/record-text.ts";
import { statusRows } from "./job-status-text.ts";
import { addressOf, jobWaitText, shortenedBytes } from "./queue-text.ts";

const KEY_COLUMNS = 20;
const VALUE_COLUMNS = 32;

/** Options of `strata queue peek`. */
export interface PeekCommandOptions extends FormatOptions, QueueNameOptions, JobFilterOptions {
  readonly max: number;
  readonly after?: NamedJob;
}

/** Runs `strata queue peek`. */
export async function runPeek(
  name: string,
  options: PeekCommandOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const { topic, max, after } = options;
  const [queue, found] = await useClient(options, (client) => {
    const queue = client.queue({ name, topic });
    // One more tells whether the list is whole.
    const wanted = { ...filterOf(options), max: max + 1, after, signal };
    return Promise.all([queue.settings({ signal }), queue.peek(wanted)]);
  });
  const jobs = found.slice(0, max);
  const nowMs = machineClock.wallMs();
  await printOutput(context, options, {
    json: jobs.map(jobAsJson),
    headings: ["job", "state", "priority", "key", "value", "waits for"],
    rows: jobs.map((job) => [
      addressOf(job),
      job.state,
      job.priority,
      shortenedBytes(job.record?.keyBytes, KEY_COLUMNS),
      shortenedBytes(job.record?.valueBytes, VALUE_COLUMNS),
      jobWaitText(job, queue, nowMs),
    ]),
  });
  const last = found.length > max ? jobs.at(-1) : undefined;
  if (last !== undefined)
    output.note(`there are more: --after ${addressOf(last)} lists the next page`);
}

/** Runs `strata queue get`; resolves to its exit code. */
export async function runGet(
  name: string,
  job: NamedJob | JobByKey,
  options: FormatOptions & QueueNameOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const status = await useClient(options, (client) =>
    client.queue({ name, topic: options.topic }).get(job, { signal }),
  );
  if (status === undefined) {
    const why = "key" in job ? "is finished or never existed" : "does not exist";
    output.note(`strata: ${nameOf(job)} ${why} in queue ${name}`);
    return EXIT.notFound;
  }
  await printOutput(context, options, {
    json: jobAsJson(status),
    headings: ["job", status.address],
    rows: statusRows(status, machineClock.wallMs()),
  });
  return EXIT.ok;
}

/** Options of `strata queue revive` and `purge`. */
export interface SelectionOptions extends FormatOptions, QueueNameOptions, JobFilterOptions {
  readonly max?: number;
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** Runs `strata queue revive` or `strata queue purge`. */
export async function runSelection(
  action: "revive" | "purge",
  name: string,
  options: SelectionOptions,
  context: CliContext,
): Promise<void> {
  const { topic, max = Number.POSITIVE_INFINITY, dryRun = false } = options;
  const selection = { ...filterOf(options), max, dryRun, signal: context.signal };
  const { count } = await useClient(options, (client) =>
    client.queue({ name, topic })[action](selection),
  );
  if (options.output === "json") {
    return await printOutput(context, options, { json: { dryRun, count }, headings: [], rows: [] });
  }
  const jobs = `${formatCounted(count, "job")} of ${name}`;
  context.output.line(dryRun ? `would ${action} ${jobs}` : `${action}d ${jobs}`);
}

/** Options of `strata queue cancel`. */
export interface CancelCommandOptions extends QueueNameOptions, DryRunFlag {
  readonly key?: readonly string[];
  readonly abort?: boolean;
}

/** Runs `strata queue cancel`; resolves to its exit code. */
export async function runCancel(
  name: string,
  jobs: readonly (NamedJob | JobByKey)[],
  options: CancelCommandOptions,
  { output, signal }: CliContext,
): Promise<number> {
  const { dryRun = false, abort } = options;
  const planned = { cancelled: "would cancel", aborted: "would abort" };
  const outcomes = new Set<string>();
  await useClient(options, async (client) => {
    const queue = client.queue({ name, topic: options.topic });
    for (const job of jobs) {
      const outcome = await queue.cancel(job, { signal, dryRun, abort });
      outcomes.add(outcome);
      const why =
        outcome === "locked" ? "a worker has locked it" : "it is already done or does not exist";
      if (outcome === "cancelled" || outcome === "aborted") {
        output.line(`${dryRun ? planned[outcome] : outcome} ${nameOf(job)}`);
      } else output.note(`strata: ${nameOf(job)} is not cancelled: ${why}`);
    }
  });
  if (dryRun) output.note(DRY_RUN_NOTE);
  if (outcomes.has("locked")) return EXIT.conflict;
  return outcomes.has("not-found") ? EXIT.notFound : EXIT.ok;
}

function nameOf(job: NamedJob | JobByKey): string {
  return "key" in job ? inertLine(`the job with key ${JSON.stringify(job.key)}`) : addressOf(job);
}

function filterOf({ state, job, partition, code, since, until }: JobFilterOptions): JobFilter {
  return {
    ...(state && { state }),
    ...(partition !== undefined && { partition }),
    ...(job && { partition: job.partition, fromOffset: job.offset, endOffset: job.offset + 1n }),
    ...(code !== undefined && { code }),
    ...(since !== undefined && { since }),
    ...(until !== undefined && { until }),
  };
}

function jobAsJson({ record, ...job }: QueuedJob | JobStatus): object {
  if (record === undefined) return { ...job, record: null };
  const { topic, partition, offset, timestamp: timestampMs, key, value, headers } = record;
  const line = recordAsJson({ topic, partition, offset, timestampMs, key, value, headers });
  const content: unknown = JSON.parse(line);
  return { ...job, record: content };
}
