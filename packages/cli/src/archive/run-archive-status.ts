import { CodedError, machineTimers, sleep } from "@stratalog/base";
import type { Admin, ArchiveDescription, BrokerStore, TopicArchive } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import {
  type CommandOutput,
  type FormatOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted, formatDuration } from "../output/figures.ts";
import { archiveFindings, backupDangers } from "./archive-findings.ts";
import { FIGURE_HEADINGS, figureCells, partitionsOutput } from "./archive-text.ts";

export const NO_TOPICS =
  "no topic is archived; set remote.storage.enable=true on a topic to archive it";

const RETRIES = 12;
const RETRY_MS = 250;

/** Runs `strata archive status` and resolves to its exit code. */
export async function runArchiveStatus(
  topic: string | undefined,
  options: FormatOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const described = await useClient(options, (client) =>
    describeBegun(client.admin(), topic, signal),
  );
  const [first] = described.topics;
  if (topic !== undefined && first === undefined) {
    const message = `topic ${topic} has no archive; set remote.storage.enable=true to archive it`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const found = archiveFindings(described);
  const problems = [...found.problems, ...backupDangers(described), ...gapsOf(described)];
  const json = { ...described, problems, warnings: found.warnings };
  const hasStore = described.brokers.some(({ url }) => url !== undefined);
  if (options.output === "json" || hasStore || first !== undefined) {
    await printOutput(context, options, { json, ...brokerTable(described) });
  } else
    output.line(
      "the cluster has no archive; set remote.storage.url on every broker to enable tiered storage",
    );
  if (options.output === "table") {
    if (first !== undefined) {
      output.line("");
      const result =
        topic === undefined ? topicsOutput(described.topics) : partitionsOutput(first.partitions);
      await printOutput(context, options, result);
    } else if (hasStore) output.line(`\n${NO_TOPICS}`);
    if (problems.length > 0) output.line(`\n${problems.join("\n")}`);
    for (const warning of found.warnings) output.note(`warning: ${warning}`);
  }
  return problems.length === 0 ? EXIT.ok : EXIT.unhealthy;
}

/** The archive of a new partition begins within a second, which must not count as a problem. */
async function describeBegun(
  admin: Admin,
  topic: string | undefined,
  signal: AbortSignal,
): Promise<ArchiveDescription> {
  for (let retries = 0; ; retries++) {
    const described = await admin.describeArchive({
      ...(topic !== undefined && { topic }),
      signal,
    });
    const mayBegin = described.silentBrokers.length === 0 && uncountedOf(described) > 0;
    if (!mayBegin || retries === RETRIES) return described;
    await sleep(machineTimers, RETRY_MS, signal);
  }
}

function uncountedOf({ topics }: ArchiveDescription): number {
  return topics.reduce((sum, one) => sum + one.partitionCount - one.partitions.length, 0);
}

/** What the figures leave out. */
function gapsOf(described: ArchiveDescription): readonly string[] {
  const count = uncountedOf(described);
  return [
    ...described.silentBrokers.map(
      ({ brokerId, reason }) => `broker ${brokerId} does not answer: ${reason}`,
    ),
    ...(count > 0
      ? [`not counted: ${formatCounted(count, "partition")} without a leader, or about to begin`]
      : []),
  ];
}

function brokerTable({ brokers }: ArchiveDescription): Omit<CommandOutput, "json"> {
  return {
    headings: ["broker", "store", "state"],
    rows: brokers.map((each) => [each.brokerId, each.url ?? "none", storeState(each)]),
  };
}

function storeState({ url, isUsable, trouble, answerMs }: BrokerStore): string {
  if (url === undefined) return "-";
  if (trouble !== undefined) return "failing";
  return isUsable ? `ok, ${formatDuration(answerMs)}` : "starting";
}

function topicsOutput(topics: readonly TopicArchive[]): CommandOutput {
  return {
    json: topics,
    headings: ["topic", "partitions", ...FIGURE_HEADINGS],
    rows: topics.map(({ name, partitionCount, partitions }) => [
      name,
      partitions.length === partitionCount
        ? partitionCount
        : `${partitions.length} of ${partitionCount}`,
      ...(partitions.length === 0 ? ["?", "?", "?", "unknown"] : figureCells(partitions)),
    ]),
  };
}
