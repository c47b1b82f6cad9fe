import { machineClock } from "@stratalog/base";
import { problemsOf } from "../cluster/cluster-health.ts";
import { formatCount, formatDuration } from "../output/figures.ts";
import { type TourContext, until } from "./tour-context.ts";
import { type TourMember, untilGroupHasAll } from "./tour-member.ts";

const CATCH_UP_MS_MAX = 60_000;

/**
 * Step 5: the killed broker restarts with its old data and catches up; the group has read on
 * meanwhile.
 */
export async function stepRestart(
  context: TourContext,
  id: number,
  member: TourMember,
): Promise<void> {
  const { acks, cluster, report } = context;
  report.step(`broker ${id} restarts with its data and catches up`);
  const startMs = machineClock.monotonicMs();
  await cluster.restart(id);
  report.print(`ready after ${formatDuration(machineClock.monotonicMs() - startMs)}`);
  await until(context, { what: "its catching up", timeoutMs: CATCH_UP_MS_MAX }, () =>
    isReplicated(context),
  );
  report.figure(
    "a killed broker is back with every record",
    `${formatDuration(machineClock.monotonicMs() - startMs)} (${formatCount(acks.count)} on each broker)`,
  );
  await untilGroupHasAll(context, member);
  await member.leave();
  await checkGroup(context);
}

/** Compares what the group received and committed with the acknowledged records. */
export async function checkGroup({
  acks,
  deliveries,
  log,
  plan,
  report,
}: TourContext): Promise<void> {
  const { offsets } = await log.admin().describeGroup(plan.group);
  const committed = offsets.reduce((sum, { offset }) => sum + offset, 0n);
  const lag = BigInt(acks.count) - committed;
  report.check(
    `the group kept reading throughout: ${formatCount(acks.count)} records, none skipped, ` +
      "all committed",
    [...deliveries.skipped, ...(lag === 0n ? [] : [`${lag} records are not committed`])],
  );
}

/** True once the cluster is healthy and every replica has all records of its leader. */
async function isReplicated({ log }: TourContext): Promise<true | undefined> {
  const status = await log.admin().describeCluster();
  const replication = await log.admin().describeReplication();
  const followers = replication.partitions.flatMap((partition) => partition.followers);
  const isCaughtUp = followers.every(({ lagBatches }) => lagBatches === 0);
  return isCaughtUp && problemsOf(status, replication).length === 0 ? true : undefined;
}
