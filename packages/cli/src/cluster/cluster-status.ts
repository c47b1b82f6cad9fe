import type {
  Admin,
  BrokerDescription,
  BrokerRepairState,
  ReplicationDescription,
} from "@stratalog/client";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { formatCount, formatCounted, formatSpan } from "../output/figures.ts";
import { hasFullDisk } from "./full-disk.ts";
import { majorityWarnings, sharedAddressOf, sharesMachines } from "./machines.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { repairsSummary } from "./repairs-text.ts";

const HEADINGS = [
  "broker",
  "address",
  "rack",
  "state",
  "controller",
  "leads",
  "holds",
  "behind",
  "moving",
  "level",
];

/** Runs `strata cluster status`. */
export async function showStatus(options: FormatOptions, context: CliContext): Promise<void> {
  const { signal, output } = context;
  const { status, replication, topics, repairs, upgrade } = await useClient(options, (client) =>
    gather(client.admin(), signal),
  );
  if (options.output === "table") {
    const { clusterId, controller, topicCount, partitionCount } = status;
    const ownCount = topics
      .filter(({ isInternal }) => isInternal)
      .reduce((sum, topic) => sum + topic.partitionCount, 0);
    // The columns `leads` and `holds` include the internal partitions.
    const own = ownCount === 0 ? "" : ` and ${formatCount(ownCount)} of the cluster's own`;
    const lack = sharedAddressOf(status.brokers) === undefined ? "without a leader" : "unreachable";
    output.line(
      `cluster ${clusterId}: controller ${controller ?? "none"}, ` +
        `${formatCounted(topicCount, "topic")}, ${formatCounted(partitionCount, "partition")}${own} ` +
        `(${replication.underReplicatedCount} under-replicated, ` +
        `${replication.leaderlessCount} ${lack})`,
    );
  }
  const showsMachines = sharesMachines(status.brokers);
  await printOutput(context, options, {
    json: { ...status, replication, repairs, upgrade },
    headings: showsMachines ? [...HEADINGS, "machine"] : HEADINGS,
    rows: status.brokers.map((broker) => {
      const isThisBroker = (each: { readonly brokerId: number }): boolean =>
        each.brokerId === broker.brokerId;
      const health = repairs?.brokers.find(isThisBroker);
      return [
        broker.brokerId,
        broker.address,
        broker.rack === "" ? "-" : broker.rack,
        stateOf(broker, health, replication),
        controllerRole(broker.brokerId === status.controller, broker.isControllerVoter),
        broker.leaderCount,
        broker.replicaCount,
        lagOf(replication, broker.brokerId),
        health?.movingCount ?? "-",
        upgrade?.brokers.find(isThisBroker)?.featureLevels?.max ?? "-",
        ...(showsMachines ? [broker.machine ?? "-"] : []),
      ];
    }),
  });
  if (options.output !== "table") return;
  const warnings = [...(replication.warnings ?? []), ...majorityWarnings(status)];
  for (const warning of warnings) output.note(`warning: ${warning}`);
  if (repairs !== undefined && repairs.repairs.length > 0) {
    output.note(`${repairsSummary(repairs)} (\`strata cluster repairs\` lists them)`);
  }
}

/** `repairs` and `upgrade` are undefined when the cluster does not answer those calls. */
async function gather(admin: Admin, signal: AbortSignal) {
  const status = await admin.describeCluster({ signal });
  const [replication, topics, repairs, upgrade] = await Promise.all([
    admin.describeReplication({ signal }),
    admin.listTopics({ signal, includeInternal: true }),
    status.controller === undefined
      ? undefined
      : optionalAnswer((call) => admin.describeRepairs(call), signal),
    optionalAnswer((call) => admin.describeUpgrade(call), signal),
  ]);
  return { status, replication, topics, repairs: repairs?.value, upgrade: upgrade.value };
}

/** Everything that is unusual about a broker; "in" for one that is in normal service. */
function stateOf(
  broker: BrokerDescription,
  health: BrokerRepairState | undefined,
  replication: ReplicationDescription,
): string {
  const isThis = (each: { readonly brokerId: number }): boolean =>
    each.brokerId === broker.brokerId;
  const isSilent = replication.silentBrokers.some(isThis);
  const isLagging = replication.partitions.some(({ followers }) =>
    followers.some((follower) => isThis(follower) && !follower.isInSync),
  );
  const states = [
    ...(broker.isLeaving === true ? ["leaving"] : []),
    ...presenceOf(broker, health),
    // Only the controller fences a silent broker (declares it dead), and there may be none.
    ...(isSilent && !broker.isFenced ? ["no answer"] : []),
    ...(isLagging && !isSilent && !broker.isFenced ? ["out of sync"] : []),
    ...(hasFullDisk(broker, replication) ? ["disk full"] : []),
    ...(replication.failingCompactions?.some(isThis) === true ? ["compaction fails"] : []),
  ];
  return states.join(", ") || "in";
}

/** Why a broker is out of service, wholly or for maintenance; empty when it is in service. */
function presenceOf(
  broker: BrokerDescription,
  health: BrokerRepairState | undefined,
): readonly string[] {
  if (broker.isReplaced === true) return ["replaced", "not back yet"];
  if (broker.isFenced) {
    if (health?.state === "lost") return ["fenced", "lost"];
    const lostInMs = health?.lostInMs;
    return lostInMs === undefined ? ["fenced"] : ["fenced", `repair in ${formatSpan(lostInMs)}`];
  }
  const untilMs = broker.drainedUntilMs;
  return untilMs === undefined ? [] : [`drained until ${new Date(untilMs).toISOString()}`];
}

function controllerRole(isController: boolean, isVoter: boolean): string {
  if (isController) return "controller";
  return isVoter ? "voter" : "-";
}

/** Number of batches that a broker lacks, as reported by the leaders. */
function lagOf({ partitions }: ReplicationDescription, brokerId: number): number {
  return partitions
    .flatMap(({ followers }) => followers)
    .filter((follower) => follower.brokerId === brokerId)
    .reduce((sum, { lagBatches }) => sum + lagBatches, 0);
}
