import { machineClock } from "@stratalog/base";
import { formatDuration } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import { OrderLoad } from "./order-load.ts";
import { type TourContext, until } from "./tour-context.ts";

/**
 * Step 1: the brokers are up, a topic exists, and the first record is on the disks of a majority.
 */
export async function stepCluster(context: TourContext): Promise<void> {
  const { log, cluster, plan, report, startMs } = context;
  const count = cluster.brokerIds.length;
  report.step(`${count} brokers, each in its own process, form a cluster`);
  await until(context, { what: `${count} live brokers`, timeoutMs: 20_000 }, async () => {
    const { brokers } = await log.admin().describeCluster();
    return brokers.filter(({ isFenced }) => !isFenced).length === count ? true : undefined;
  });
  report.print(`cluster up after ${formatDuration(machineClock.monotonicMs() - startMs)}`);
  await log.admin().createTopic({ name: plan.ordersTopic, partitions: plan.partitionCount });
  const load = new OrderLoad(context);
  await load.sendUpTo(1, () => {});
  report.figure(
    "from start to the first acknowledged record",
    formatDuration(machineClock.monotonicMs() - startMs),
  );
  const leaders = await until(context, { what: "leaders", timeoutMs: 20_000 }, () =>
    leadersByBroker(context),
  );
  const rows = [...leaders].map(([id, partitions]) => [id, partitions.join(" ")]);
  report.print(formatTable(["broker", `leads of ${plan.ordersTopic}`], rows));
}

/** Partitions that each broker leads, or undefined while one has no leader. */
export async function leadersByBroker(
  context: TourContext,
): Promise<ReadonlyMap<number, readonly number[]> | undefined> {
  const { partitions } = await context.log.admin().describeTopic(context.plan.ordersTopic);
  const result = new Map(context.cluster.brokerIds.map((id): [number, number[]] => [id, []]));
  for (const { partition, leader } of partitions) {
    const list = leader === undefined ? undefined : result.get(leader);
    if (list === undefined) return undefined;
    list.push(partition);
  }
  return result;
}
