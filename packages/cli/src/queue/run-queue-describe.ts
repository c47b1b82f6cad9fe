import { machineClock, QUEUE_SETTINGS, type QueueSetting } from "@stratalog/base";
import type {
  BusyKey,
  QueueDescription,
  QueuedJob,
  QueueSummary,
  Schedule,
  Stratalog,
} from "@stratalog/client";
import { optionalAnswer } from "../shared/optional-answer.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import type { QueueNameOptions } from "./queue-options.ts";
import { formatCount, formatCounted, formatSpan } from "../output/figures.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import { strataCommand } from "../output/strata-command.ts";
import { formatTable } from "../output/table.ts";
import { queueAsJson } from "../shared/find-queues.ts";
import { queueWarnings, shortenedText, STATES, stateWaitText } from "./queue-text.ts";
import { scheduleAsJson, schedulesText } from "./schedule-text.ts";
import { throttleNote } from "./throttle-text.ts";

/** Locked jobs among which workers are counted. */
const LOCKED_JOBS_MAX = 10_000;
const KEY_COLUMNS = 48;

/** A worker that holds jobs. */
interface Holder {
  readonly name: string;
  readonly jobCount: number;
  /** When it took the oldest of them. */
  readonly sinceMs: number;
}

/** Runs `strata queue describe`. */
export async function runQueueDescribe(
  name: string,
  options: FormatOptions & QueueNameOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const { queue, workers, schedules } = await useClient(options, async (client) => {
    const queue = await client.admin().describeQueue({ name, topic: options.topic }, { signal });
    const workers = holdersOf(await lockedJobs(client, queue, context));
    return { queue, workers, schedules: await schedulesOf(client, queue, context) };
  });
  if (options.output === "json") {
    const json = { ...queueAsJson(queue), workers, schedules: schedules.map(scheduleAsJson) };
    return await printOutput(context, options, { json, headings: [], rows: [] });
  }
  const counts = STATES.map((state) => [state, queue.counts[state], stateWaitText(state, queue)]);
  const { busiestKeys = [] } = queue;
  const parts = [
    headline(queue),
    ...queueWarnings(queue).map((text) => text.replaceAll("`strata ", `\`${strataCommand()} `)),
    formatTable(["state", "jobs", "waiting for"], counts),
    ...(busiestKeys.length === 0 ? [] : [keysTable(busiestKeys)]),
    ...(workers.length === 0 ? [] : [workersTable(workers)]),
    ...(schedules.length === 0 ? [] : [schedulesText(schedules)]),
    partitionsTable(queue),
  ];
  for (const part of parts) output.line(`${part}\n`);
  await printSettings(queue, options, context);
}

/** Prints the settings of a queue under the names of their flags. */
export async function printSettings(
  queue: QueueSummary,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  await printOutput(context, options, {
    json: queue,
    headings: ["setting", "value"],
    rows: QUEUE_SETTINGS.map((setting) => [setting.flag, settingText(setting, queue)]),
  });
}

function settingText(
  { option, kind, offWord = "none" }: QueueSetting,
  queue: QueueSummary,
): string {
  const value = queue[option] ?? (kind === "flag" ? false : offWord);
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value === "object") return `${value.max}/${durationAsFlag(value.perMs)}`;
  return typeof value === "number" && kind === "duration" ? durationAsFlag(value) : String(value);
}

function headline(queue: QueueDescription): string {
  const { name, topic, partitionCount, origin, isPaused, throttle } = queue;
  const state = throttle === undefined ? "running" : throttleNote(throttle);
  return [
    `${name}: ${isPaused ? "paused" : state}`,
    `on the topic ${topic}`,
    formatCounted(partitionCount, "partition"),
    ...(origin === "joined" ? ["made by a share group of Kafka's"] : []),
  ].join(", ");
}

/** Counts need a lesser right than a list of jobs, so they are shown without it. */
async function lockedJobs(
  client: Stratalog,
  { name, topic, counts }: QueueDescription,
  { output, signal }: CliContext,
): Promise<readonly QueuedJob[]> {
  if (counts.locked === 0) return [];
  const wanted = { state: "locked", records: false, max: LOCKED_JOBS_MAX } as const;
  const { value = [], error } = await optionalAnswer(
    (call) => client.queue({ name, topic }).peek({ ...wanted, ...call }),
    signal,
  );
  if (error !== undefined) output.note(`strata: workers are not shown: ${error.message}`);
  if (value.length === LOCKED_JOBS_MAX) {
    output.note(`strata: workers are shown for the first ${formatCount(value.length)} jobs`);
  }
  return value;
}

async function schedulesOf(
  client: Stratalog,
  { name, topic }: QueueDescription,
  { output, signal }: CliContext,
): Promise<readonly Schedule[]> {
  const queue = client.queue({ name, topic });
  const { value = [], error } = await optionalAnswer((call) => queue.schedules(call), signal);
  if (error !== undefined) output.note(`strata: schedules are not shown: ${error.message}`);
  return value;
}

function holdersOf(jobs: readonly QueuedJob[]): readonly Holder[] {
  const holders = new Map<string, Holder>();
  for (const { lock, timeMs } of jobs) {
    if (lock === undefined) continue;
    const name = lock.worker;
    const { jobCount = 0, sinceMs = timeMs } = holders.get(name) ?? {};
    holders.set(name, { name, jobCount: jobCount + 1, sinceMs: Math.min(sinceMs, timeMs) });
  }
  return [...holders.values()].toSorted((a, b) => a.sinceMs - b.sinceMs);
}

function keysTable(keys: readonly BusyKey[]): string {
  return formatTable(
    ["busiest keys", "partition", "waiting", "locked", "at its limit"],
    keys.map(({ key, partition, waiting, locked, isAtLimit }) => [
      key === null ? "(no key)" : shortenedText(key, KEY_COLUMNS),
      partition,
      waiting,
      locked,
      isAtLimit ? "yes" : "no",
    ]),
  );
}

function workersTable(workers: readonly Holder[]): string {
  const nowMs = machineClock.wallMs();
  return formatTable(
    ["worker", "holds", "the oldest for"],
    workers.map((each) => [
      each.name,
      each.jobCount,
      formatSpan(Math.max(0, nowMs - each.sinceMs)),
    ]),
  );
}

function partitionsTable({ partitions }: QueueDescription): string {
  return formatTable(
    ["partition", "leader", ...STATES, "done below", "end"],
    partitions.map(({ partition, leader, counts, doneOffset, endOffset }) => [
      partition,
      leader,
      ...STATES.map((state) => counts[state]),
      Number(doneOffset),
      Number(endOffset),
    ]),
  );
}
