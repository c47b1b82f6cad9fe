import { createInterface } from "node:readline";
import { CodedError, formatBytes, machineClock } from "@stratalog/base";
import {
  finishKafkaImport,
  type ImportOptions,
  type ImportProgress,
  parseEmptyEnd,
  planKafkaImport,
  runKafkaImport,
} from "@stratalog/kafka-import";
import type { CliContext } from "../shared/cli-context.ts";
import { printOutput, useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCount, formatCounted, formatDuration, shareBar } from "../output/figures.ts";
import { loggedProgress } from "../output/logged-progress.ts";
import type { Output } from "../output/output.ts";
import { type ImportFlags, readSource } from "./import-flags.ts";
import { remainingSteps } from "./left-behind-text.ts";
import { planText } from "./plan-text.ts";

/** What the subcommands of `strata import kafka` do. */
export const IMPORT_STEPS = { plan: showPlan, run: copy, finish };

async function showPlan(context: CliContext, flags: ImportFlags): Promise<void> {
  const plan = await withClusters(context, flags, planKafkaImport);
  context.output.line(flags.output === "json" ? JSON.stringify(plan, null, 2) : planText(plan));
  if (plan.obstacles.length > 0) context.setExitCode(EXIT.conflict);
}

async function copy(context: CliContext, flags: ImportFlags): Promise<void> {
  const startMs = machineClock.monotonicMs();
  const totals = await withClusters(context, flags, (options) =>
    runKafkaImport({ ...options, follows: flags.follow === true }),
  );
  if (flags.output === "json") return context.output.line(JSON.stringify(totals, null, 2));
  const records = `${formatCounted(totals.recordCount, "record")} (${formatBytes(totals.sizeBytes)})`;
  const time = formatDuration(machineClock.monotonicMs() - startMs);
  context.output.line(
    `copied ${records} of ${formatCounted(totals.topicCount, "topic")} in ${time}`,
  );
  context.output.note("The topics accept producers after `strata import kafka finish`.");
}

async function finish(context: CliContext, flags: ImportFlags): Promise<void> {
  const { output } = context;
  const done = new AbortController();
  const untilStopped =
    flags.proveFirst === true ? () => awaitEnter(output, done.signal) : undefined;
  const finished = await withClusters(context, flags, (options) =>
    finishKafkaImport({ ...options, stillMs: flags.still, untilStopped }),
  ).finally(() => done.abort());
  const { topics, groups, queues, openBefore } = finished;
  if (flags.output === "json" || topics.length > 0) {
    await printOutput(context, flags, {
      json: finished,
      headings: ["topic", "partitions", "records proven"],
      rows: topics.map(({ name, partitionCount, recordCount }) => [
        name,
        partitionCount,
        recordCount,
      ]),
    });
  }
  for (const name of openBefore) {
    output.note(`${name} was already open: it is not verified, and no group is copied for it`);
  }
  const remaining = remainingSteps(finished);
  if (topics.length > 0) {
    const opened = `${formatCounted(topics.length, "topic")} opened`;
    const andQueues = queues.length > 0 ? ` and ${formatCounted(queues.length, "queue")}` : "";
    const copied = `${formatCounted(groups.length, "group")}${andQueues} copied`;
    output.note(`${opened}, ${copied}${remaining.length > 0 ? "." : ": start the clients here."}`);
  }
  for (const step of remaining) output.note(`\n${step}`);
}

async function withClusters<T>(
  { output, signal }: CliContext,
  flags: ImportFlags,
  step: (options: ImportOptions) => Promise<T>,
): Promise<T> {
  const { topics = [], exclude = [], excludeGroups = [], replicationFactor } = flags;
  const options = {
    emptyEnds: (flags.emptyEnd ?? []).flatMap((each) => each.split(",")).map(parseEmptyEnd),
    source: await readSource(flags),
    topics,
    excludedTopics: exclude.flatMap((each) => each.split(",")),
    excludedGroups: excludeGroups,
    allowsHiddenGroups: flags.allowHiddenGroups,
    replicationFactor,
    signal,
    note: (text: string) => output.note(`strata: ${text}`),
    onProgress: progressShower(output),
  };
  return await useClient(flags, (client) => step({ ...options, client }), "strata-import");
}

function progressShower(output: Output): (progress: ImportProgress) => void {
  const show = loggedProgress(output);
  return ({ phase, doneOffsets, totalOffsets, sizeBytes }) => {
    const bar = shareBar(totalOffsets === 0 ? 1 : doneOffsets / totalOffsets, 20);
    const behind = `${formatCount(totalOffsets - doneOffsets)} offsets behind`;
    show(`${phase} ${bar}  ${formatBytes(sizeBytes)}, ${behind}`);
  };
}

function awaitEnter(output: Output, signal: AbortSignal): Promise<void> {
  output.note(
    "Everything copied so far is verified. Stop the source's producers and consumers, then " +
      "press Enter.",
  );
  const lines = createInterface({ input: process.stdin, terminal: false, signal });
  return new Promise<void>((resolve, reject) => {
    const message = "--prove-first needs a line on standard input, but the input is closed";
    lines.once("line", () => resolve());
    lines.once("close", () => reject(new CodedError("INVALID_REQUEST", message)));
  }).finally(() => lines.close());
}
