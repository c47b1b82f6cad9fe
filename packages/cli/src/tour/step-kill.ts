import { machineClock, present } from "@stratalog/base";
import { formatCount, formatDuration } from "../output/figures.ts";
import { OrderLoad } from "./order-load.ts";
import { leadersByBroker } from "./step-cluster.ts";
import { tourGroup, type TourContext, until } from "./tour-context.ts";

/** How long the load runs before the kill. */
const BEFORE_MS = 1000;
/** How long the load goes on once every partition takes writes again. */
const AFTER_MS = 1500;
const RECOVERY_MS_MAX = 40_000;

/**
 * Step 4: `kill -9` of a broker that leads many partitions, while writes go to every partition.
 * In a tie the consumer group's coordinator is preferred. Resolves to the broker killed.
 */
export async function stepKill(context: TourContext): Promise<number> {
  const { acks, cluster, plan, report } = context;
  report.step(`kill -9 under a load of ${formatCount(plan.loadPerSecond)} records/s`);
  const victim = await chooseVictim(context);
  report.print(victim.reason);
  const load = new OrderLoad(context);
  const startMs = machineClock.monotonicMs();
  const before = acks.count;
  acks.watch(plan.partitionCount, startMs);
  let killedMs: number | undefined;
  let recoveredMs: number | undefined;
  const isDone = (): boolean => {
    const nowMs = machineClock.monotonicMs();
    report.progress(`${formatCount(acks.count - before)} acknowledged under load`);
    if (killedMs === undefined) return false;
    if (acks.allAckedAfter(killedMs)) recoveredMs ??= nowMs;
    if (recoveredMs !== undefined) return nowMs > recoveredMs + AFTER_MS;
    return nowMs > killedMs + RECOVERY_MS_MAX;
  };
  const sending = load.sendPaced(plan.loadPerSecond, isDone);
  const killing = until(context, { what: "the load", timeoutMs: RECOVERY_MS_MAX }, () =>
    machineClock.monotonicMs() > startMs + BEFORE_MS ? true : undefined,
  ).then(async () => {
    killedMs = machineClock.monotonicMs();
    await cluster.kill(victim.id);
  });
  await Promise.all([sending, killing]);
  const gap = acks.longestGap(machineClock.monotonicMs());
  await load.settle();
  report.figure(
    "longest gap in acknowledged writes of any partition at kill -9",
    `${formatDuration(gap.durationMs)} (partition ${gap.partition})`,
  );
  const notRecovered = recoveredMs === undefined ? ["a partition accepted no more records"] : [];
  report.check("every partition accepts writes again with one broker dead", notRecovered);
  return victim.id;
}

async function chooseVictim(
  context: TourContext,
): Promise<{ readonly id: number; readonly reason: string }> {
  const leaders = await until(context, { what: "leaders", timeoutMs: RECOVERY_MS_MAX }, () =>
    leadersByBroker(context),
  );
  // The first broker serves the console at the printed address, where the kill is watched.
  const others = context.cluster.brokerIds.slice(1);
  const most = Math.max(...others.map((id) => leaders.get(id)?.length ?? 0));
  const busiest = others.filter((id) => leaders.get(id)?.length === most);
  const coordinator = (await tourGroup(context))?.coordinator;
  const id =
    busiest.find((candidate) => candidate === coordinator) ?? present(busiest[0], "broker");
  const also = id === coordinator ? ", and coordinates the group" : "";
  const leads = `broker ${id} leads ${most} of ${context.plan.partitionCount} partitions`;
  return { id, reason: `${leads}${also}` };
}
