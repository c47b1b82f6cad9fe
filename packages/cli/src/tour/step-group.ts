import { machineClock } from "@stratalog/base";
import { formatCount, formatDuration } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import { OrderLoad } from "./order-load.ts";
import { tourGroup, type TourContext, until } from "./tour-context.ts";
import { TourMember, untilGroupHasAll } from "./tour-member.ts";

const REBALANCE_MS_MAX = 40_000;
const CATCH_UP_MS_MAX = 60_000;
const EXTRA_EVENT_COUNT = 100;

/**
 * Step 3: two consumers share a topic; one leaves, and the other gets its partitions. Resolves to
 * the one that stays.
 */
export async function stepGroup(context: TourContext): Promise<TourMember> {
  const { acks, deliveries, report } = context;
  report.step("two consumers share a group; when one leaves, the other takes over its partitions");
  const staying = new TourMember(context, "anna");
  const leaving = new TourMember(context, "bert");
  const both = await until(context, { what: "both members", timeoutMs: REBALANCE_MS_MAX }, () =>
    ownersOfAll(context, 2),
  );
  report.print(ownersTable("two members", both));
  await untilEachHasRecords(context, [staying, leaving]);
  const leftMs = machineClock.monotonicMs();
  await leaving.leave();
  const one = await until(context, { what: "the move", timeoutMs: REBALANCE_MS_MAX }, () =>
    ownersOfAll(context, 1),
  );
  report.print(ownersTable("after bert left", one));
  report.figure("a member's partitions move", formatDuration(machineClock.monotonicMs() - leftMs));
  await untilGroupHasAll(context, staying);
  const counts = [staying, leaving].map(
    ({ name }) => `${name} ${formatCount(deliveries.countOf(name))}`,
  );
  report.print(`${counts.join(", ")}; ${formatCount(deliveries.repeatedCount)} delivered again`);
  report.check(
    `the group received all ${formatCount(acks.count)} records and skipped none`,
    deliveries.skipped,
  );
  return staying;
}

/** Sends more events if none is left, because one member can read all before the other joins. */
async function untilEachHasRecords(
  context: TourContext,
  members: readonly TourMember[],
): Promise<void> {
  const { acks, deliveries, generator } = context;
  await until(context, { what: "records at both", timeoutMs: CATCH_UP_MS_MAX }, async () => {
    for (const member of members) member.throwFailure();
    if (members.every(({ name }) => deliveries.countOf(name) > 0)) return true;
    if (deliveries.distinctCount >= acks.count) {
      await new OrderLoad(context).sendUpTo(generator.eventCount + EXTRA_EVENT_COUNT, () => {});
    }
    return undefined;
  });
}

/** Partitions by member once `memberCount` members share all of them; undefined before that. */
async function ownersOfAll(
  context: TourContext,
  memberCount: number,
): Promise<ReadonlyMap<string, readonly number[]> | undefined> {
  const members = (await tourGroup(context))?.members;
  if (members?.length !== memberCount) return undefined;
  const owned = new Map(
    members.map((member) => [member.clientId, member.owned.flatMap((topic) => topic.partitions)]),
  );
  const lists = [...owned.values()];
  const isWhole = new Set(lists.flat()).size === context.plan.partitionCount;
  return isWhole && lists.every((list) => list.length > 0) ? owned : undefined;
}

function ownersTable(title: string, owned: ReadonlyMap<string, readonly number[]>): string {
  const rows = [...owned]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, partitions]) => [name, partitions.toSorted((a, b) => a - b).join(" ")]);
  return formatTable([title, "partitions"], rows);
}
