import { encodeUtf8, machineClock, machineTimers } from "@stratalog/base";
import { bytes, type EndedJob, type Queue } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import type { NamedJob, QueueNameOptions } from "./queue-options.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatDuration, formatSpan } from "../output/figures.ts";
import { jsonOf } from "../records/record-text.ts";
import { addressOf, jobErrorText, OUTCOME_TEXTS, shortenedBytes } from "./queue-text.ts";
import { requireKeptResults } from "./kept-results.ts";

const RESULT_COLUMNS = 48;
const LINE_FEED = 0x0a;

/** A job after a wait. It has no outcome if the timeout came first. */
interface AwaitedJob extends NamedJob, Pick<EndedJob, "address" | "error"> {
  readonly outcome: EndedJob["outcome"] | null;
}

/** Makes a call, and resolves to undefined if `--timeout` expires first. */
type InTime = <T>(call: (signal: AbortSignal) => Promise<T>) => Promise<T | undefined>;

/** Options of `strata queue wait` and `result`. */
export interface JobWaitOptions extends FormatOptions, QueueNameOptions {
  readonly timeout?: number;
}

/** Runs `strata queue wait`; resolves to its exit code. */
export async function runJobWait(
  name: string,
  places: readonly NamedJob[],
  options: JobWaitOptions,
  context: CliContext,
): Promise<number> {
  const jobs = await useClient(options, async (client) => {
    const queue = client.queue({ name, topic: options.topic });
    // A cluster that cannot be reached must not look like a job that takes long.
    await queue.settings({ signal: context.signal });
    return await withTimeout(options, context, (inTime) =>
      Promise.all(places.map((place) => awaitJob(queue, place, inTime))),
    );
  });
  await printOutput(context, options, {
    json: jobs,
    headings: ["job", "outcome", "details"],
    rows: jobs.map((job) => [job.address, job.outcome ?? "-", detailsOf(job)]),
  });
  return exitCodeOfJobs(jobs);
}

/** Runs `strata queue result`; resolves to its exit code. */
export async function runJobResult(
  name: string,
  place: NamedJob,
  options: JobWaitOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const { job, read } = await useClient(options, async (client) => {
    const queue = client.queue({ name, topic: options.topic, result: bytes });
    requireKeptResults(await queue.settings({ signal }));
    return await withTimeout(options, context, async (inTime) => {
      const job = await awaitJob(queue, place, inTime);
      if (job.outcome !== "done") return { job, read: { result: undefined } };
      // Results are in another partition, and the SDK waits for that through any outage.
      return {
        job,
        read: await inTime(async (signal) => ({ result: await queue.result(place, { signal }) })),
      };
    });
  });
  if (read === undefined) {
    output.note(`strata: job ${job.address} is done, but --timeout expired before its result came`);
    return EXIT.jobUnfinished;
  }
  const { result } = read;
  if (options.output === "json") {
    const json = { ...job, result: result && jsonOf(result) };
    await printOutput(context, options, { json, headings: [], rows: [] });
  } else if (job.outcome !== "done") {
    output.note(`strata: job ${job.address} has no result: ${detailsOf(job)}`);
  } else if (result !== undefined) output.fields([printable(result)]);
  return exitCodeOfJobs([job]);
}

/** Options of `strata queue history`. */
export interface QueueHistoryOptions extends FormatOptions, QueueNameOptions {
  readonly max: number;
}

/** Runs `strata queue history`. */
export async function runJobHistory(
  name: string,
  options: QueueHistoryOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const { topic, max } = options;
  const found = await useClient(options, async (client) => {
    const queue = client.queue({ name, topic, result: bytes });
    requireKeptResults(await queue.settings({ signal }));
    // One more tells whether the list is complete.
    return await queue.history({ max: max + 1, signal });
  });
  const jobs = found.slice(0, max);
  const nowMs = machineClock.wallMs();
  await printOutput(context, options, {
    json: jobs.map((job) => ({ ...job, result: job.result && jsonOf(job.result) })),
    headings: ["job", "done", "took", "attempt", "worker", "result"],
    rows: jobs.map(({ address, startedMs, finishedMs, attempt, worker, result, problem }) => [
      address,
      `${formatSpan(Math.max(0, nowMs - finishedMs))} ago`,
      formatDuration(Math.max(0, finishedMs - startedMs)),
      attempt,
      worker,
      problem === undefined
        ? shortenedBytes(result === undefined ? undefined : printable(result), RESULT_COLUMNS)
        : `not kept: ${problem}`,
    ]),
  });
  if (found.length > max) output.note("there are more: raise --max to list them");
}

async function withTimeout<T>(
  { timeout }: JobWaitOptions,
  context: CliContext,
  action: (inTime: InTime) => Promise<T>,
): Promise<T> {
  const expiry = new AbortController();
  const timer =
    timeout === undefined ? undefined : machineTimers.after(timeout, () => expiry.abort());
  const signal = AbortSignal.any([context.signal, expiry.signal]);
  const inTime: InTime = (call) =>
    call(signal).catch((error: unknown) => {
      if (expiry.signal.aborted) return undefined;
      throw error;
    });
  return await action(inTime).finally(() => timer?.cancel());
}

async function awaitJob(
  queue: Pick<Queue, "wait">,
  place: NamedJob,
  inTime: InTime,
): Promise<AwaitedJob> {
  const { outcome = null, error } = (await inTime((signal) => queue.wait(place, { signal }))) ?? {};
  return { address: addressOf(place), ...place, outcome, error };
}

function exitCodeOfJobs(jobs: readonly AwaitedJob[]): number {
  const outcomes = jobs.map(({ outcome }) => outcome).filter((outcome) => outcome !== "done");
  if (outcomes.length === 0) return EXIT.ok;
  if (outcomes.some((each) => each !== null && each !== "not-found")) return EXIT.jobFailed;
  return outcomes.includes("not-found") ? EXIT.notFound : EXIT.jobUnfinished;
}

function detailsOf({ outcome, error }: AwaitedJob): string {
  if (outcome === null) return "it had not ended when --timeout expired";
  return [OUTCOME_TEXTS[outcome], jobErrorText(error)].filter(Boolean).join("; ");
}

/** The result without the line feed that printing adds again. */
function printable(result: Uint8Array | null): Uint8Array {
  if (result === null) return encodeUtf8("null");
  return result.at(-1) === LINE_FEED ? result.subarray(0, -1) : result;
}
