import { machineClock } from "@stratalog/base";
import { formatCount, formatDuration, formatRate } from "../output/figures.ts";
import { OrderLoad } from "./order-load.ts";
import type { TourContext } from "./tour-context.ts";

/** Step 2: order events from a seeded generator, as fast as they are acknowledged. */
export async function stepOrders(context: TourContext): Promise<void> {
  const { acks, generator, plan, report } = context;
  report.step(
    `${formatCount(plan.orderCount)} order events (placed, reserved, paid, shipped, notified), keyed by order`,
  );
  const before = acks.count;
  const startMs = machineClock.monotonicMs();
  await new OrderLoad(context).sendUpTo(plan.orderCount, (acked) => {
    report.progress(`${formatCount(acked)} of ${formatCount(plan.orderCount)} acknowledged`);
  });
  const durationMs = machineClock.monotonicMs() - startMs;
  report.figure(
    "records acknowledged, each on disk on a majority of brokers",
    formatRate(acks.count - before, durationMs),
  );
  report.print(`${formatCount(generator.orders.size)} orders in ${formatDuration(durationMs)}`);
}
