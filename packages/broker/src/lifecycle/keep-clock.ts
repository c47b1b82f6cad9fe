import { ClockKeeper } from "../clock/clock-keeper.ts";
import { WatchedClock } from "../clock/watched-clock.ts";
import type { BrokerDependencies } from "./broker-dependencies.ts";

/** Restores the history of the broker's clock, and keeps it up to date. */
export async function keepClock(
  deps: Pick<BrokerDependencies, "environment" | "storage" | "peers" | "stops">,
): Promise<void> {
  const { environment, storage, peers, stops } = deps;
  const { clock, steadyTime, logger } = environment;
  if (!(clock instanceof WatchedClock)) return;
  const { directory } = storage;
  const keeper = new ClockKeeper({
    clock,
    store: directory.keyValue,
    hub: peers.hub,
    timers: steadyTime.timers,
    logger: logger.child({ part: "clock" }),
  });
  await keeper.start();
  stops.add("clock", () => keeper.stop());
}
