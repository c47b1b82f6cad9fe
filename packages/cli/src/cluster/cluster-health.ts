import { CodedError, machineClock, machineTimers, sleep } from "@stratalog/base";
import type { Admin, ClusterDescription, Repair, ReplicationDescription } from "@stratalog/client";
import { archiveFindings, backupDangers } from "../archive/archive-findings.ts";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { type Findings, NAMES_MAX, namesOf } from "../shared/findings.ts";
import { hasFullDisk } from "./full-disk.ts";
import { majorityWarnings, sharedAddressOf } from "./machines.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { compressionBacklogText, largestTopicsText } from "../shared/size-text.ts";
import { type ScrubSummary, scrubSummary, summaryText } from "./scrub-text.ts";

const POLL_MS = 500;

/** Options of `strata cluster health`. */
export interface ClusterHealthOptions extends FormatOptions {
  readonly wait: number;
}

interface Health extends Findings {
  /** Signs of lost or endangered data. Unlike problems, they make no restart unsafe. */
  readonly dangers: readonly string[];
  readonly scrub?: ScrubSummary | undefined;
}

/** Runs `strata cluster health` and resolves to its exit code. */
export async function checkHealth(
  options: ClusterHealthOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const limitMs = machineClock.monotonicMs() + options.wait * 1000;
  const isLast = (): boolean => signal.aborted || machineClock.monotonicMs() >= limitMs;
  return useClient(options, async (client) => {
    for (;;) {
      const found = await examine(client.admin(), { signal, isLast: isLast() });
      const { problems, dangers } = found;
      // A danger lasts until an operator acts, so waiting for it would only stall a rolling restart.
      if (problems.length === 0 || isLast()) {
        printHealth(found, options, context);
        if (problems.length > 0) return signal.aborted ? EXIT.interrupted : EXIT.unhealthy;
        return dangers.length > 0 ? EXIT.dataInDanger : EXIT.ok;
      }
      output.progress(`waiting: ${problems[0]}`);
      await sleep(machineTimers, POLL_MS);
    }
  });
}

function printHealth(
  { problems, dangers, warnings, scrub }: Health,
  options: FormatOptions,
  { output }: CliContext,
): void {
  const isHealthy = problems.length === 0 && dangers.length === 0;
  if (options.output === "json") {
    const rare = {
      ...(dangers.length > 0 && { dangers }),
      ...(warnings.length > 0 && { warnings }),
    };
    output.line(JSON.stringify({ isHealthy, problems, ...rare, scrub }, undefined, 2));
    return;
  }
  const lines = [...problems, ...dangers.map((danger) => `danger: ${danger}`)];
  output.line(isHealthy ? "healthy" : lines.join("\n"));
  for (const warning of warnings) output.note(`warning: ${warning}`);
  if (scrub !== undefined) output.note(summaryText(scrub));
}

/** Polls the cluster once. A retriable error counts as a problem, but the last poll throws it. */
async function examine(
  admin: Admin,
  { signal, isLast }: { readonly signal: AbortSignal; readonly isLast: boolean },
): Promise<Health> {
  try {
    const status = await admin.describeCluster({ signal });
    const [replication, archive, scrubs] = await Promise.all([
      admin.describeReplication({ signal }),
      askArchive(admin, signal),
      optionalAnswer((call) => admin.describeScrub(call), signal),
    ]);
    const ofRepairs = status.controller === undefined ? [] : await askRepairs(admin, signal);
    const full = status.brokers.filter((broker) => hasFullDisk(broker, replication));
    const { dangers = [], warnings = [] } = replication;
    return {
      problems: [...problemsOf(status, replication), ...ofRepairs, ...archive.problems],
      dangers: [...dangers, ...archive.dangers],
      warnings: [
        ...(await askLargestTopics(admin, full, signal)),
        ...warnings.filter((warning) => !dangers.includes(warning)),
        ...majorityWarnings(status),
        ...singleCopyWarnings(status, replication),
        ...archive.warnings,
      ],
      scrub: scrubs.value && scrubSummary(scrubs.value),
    };
  } catch (error) {
    const coded = CodedError.from(error);
    if (isLast || !coded.retriable) throw coded;
    return { problems: [coded.message], dangers: [], warnings: [] };
  }
}

/** Lines that say what fills the disk of each of the brokers. */
async function askLargestTopics(
  admin: Admin,
  brokers: ClusterDescription["brokers"],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (brokers.length === 0) return [];
  const answer = await optionalAnswer(
    (call) => admin.describeTopicSizes({ ...call, includeInternal: true }),
    signal,
  );
  return brokers
    .flatMap(({ brokerId }) => [
      compressionBacklogText(brokerId, answer),
      largestTopicsText(brokerId, answer),
    ])
    .filter((line) => line !== undefined);
}

/** Without an answer there is no archive yet, or the brokers are reported as silent anyway. */
async function askArchive(admin: Admin, signal: AbortSignal): Promise<Health> {
  const { value } = await optionalAnswer((call) => admin.describeArchive(call), signal);
  if (value === undefined) return { problems: [], dangers: [], warnings: [] };
  // The first upload of a large topic may take hours, and makes no restart unsafe.
  return { ...archiveFindings(value, "warnings"), dangers: backupDangers(value) };
}

async function askRepairs(admin: Admin, signal: AbortSignal): Promise<readonly string[]> {
  const { value } = await optionalAnswer((call) => admin.describeRepairs(call), signal);
  return value === undefined ? ["the controller does not answer"] : repairProblemsOf(value.repairs);
}

/** The problems of a cluster, a line each; none when it is healthy. */
export function problemsOf(
  { controller, brokers }: Pick<ClusterDescription, "controller" | "brokers">,
  replication: ReplicationDescription,
): readonly string[] {
  const fenced = brokers.filter(({ isFenced }) => isFenced).map(({ brokerId }) => brokerId);
  const lagging = replication.partitions
    .filter(({ followers }) => followers.some(({ isInSync }) => !isInSync))
    .map(({ topic, partition }) => ({ name: `${topic}/${partition}` }));
  const internal = (replication.underReplicatedInternal ?? []).map((name) => ({ name }));
  const { leaderlessCount, damagedReplicaCount, silentBrokers } = replication;
  const { failingCompactions = [] } = replication;
  const silent = silentBrokers.filter(({ brokerId }) => !fenced.includes(brokerId));
  const shared = sharedAddressOf(brokers);
  // A broker that sends heartbeats may lead partitions although this machine cannot reach it.
  const unasked =
    silent.length > 0 ? "could not be checked, because a broker does not answer" : "have no leader";
  const lack =
    shared === undefined ? unasked : `cannot be reached: several brokers advertise ${shared}`;
  return [
    ...(controller === undefined ? ["there is no controller"] : []),
    ...fenced.map((brokerId) => `broker ${brokerId} is fenced: it sends no heartbeats`),
    ...silent.map(({ brokerId, reason }) => `broker ${brokerId} does not answer: ${reason}`),
    ...(leaderlessCount > 0 ? [`${leaderlessCount} partitions ${lack}`] : []),
    ...(lagging.length > 0
      ? [`${lagging.length} partitions are under-replicated: ${namesOf(lagging)}`]
      : []),
    ...(internal.length > 0
      ? [`the cluster's own state is under-replicated: ${namesOf(internal)}`]
      : []),
    ...(damagedReplicaCount > 0 ? [`${damagedReplicaCount} replicas are damaged`] : []),
    ...brokers
      .filter((broker) => hasFullDisk(broker, replication))
      .map(({ brokerId }) => `the disk of broker ${brokerId} is full`),
    ...failingCompactions.map(
      ({ brokerId, logCount }) =>
        `broker ${brokerId} fails to compact ${formatCounted(logCount, "log")}; its log says why`,
    ),
  ];
}

/** Names the topics that have one replica although the cluster has brokers for three. */
export function singleCopyWarnings(
  { brokers }: Pick<ClusterDescription, "brokers">,
  { partitions }: ReplicationDescription,
): readonly string[] {
  const single = partitions.filter(({ followers }) => followers.length === 0);
  if (single.length === 0 || brokers.length < 3) return [];
  const topics = [...new Set(single.map(({ topic }) => topic))].map((name) => ({ name }));
  return [
    `there is only one replica of ${namesOf(topics)}, so a lost disk loses records: ` +
      "see `strata topic alter NAME --replication-factor 3`",
  ];
}

/**
 * A line for each cause that blocks repairs, or that lost or damaged replicas wait for. One more
 * line names those that the cluster is repairing.
 */
export function repairProblemsOf(repairs: readonly Repair[]): readonly string[] {
  const faults = repairs.filter(({ reason }) => reason === "lost" || reason === "damaged");
  const healing = faults.filter(({ state }) => state !== "blocked" && state !== "waiting");
  return [
    ...causesOf(repairs, "blocked"),
    ...causesOf(faults, "waiting"),
    ...(healing.length > 0 ? [`the cluster repairs by itself: ${namesOf(healing)}`] : []),
  ];
}

function causesOf(repairs: readonly Repair[], state: "blocked" | "waiting"): readonly string[] {
  const held = repairs.filter((repair) => repair.state === state);
  return [...new Set(held.map(({ detail }) => detail))].slice(0, NAMES_MAX).map((cause) => {
    const names = namesOf(held.filter(({ detail }) => detail === cause));
    return `the repair of ${names} is ${state}: ${cause}`;
  });
}
