import type { FaultName } from "../../faults/fault-list.ts";
import { deleteBelow } from "../../faults/operator.ts";
import type { Workload } from "../../runner/simulation.ts";
import { nameOf } from "../../runner/world.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** A log drops its last segment only if nothing is written for a while. */
const QUIET_MS = 2_200;
const LAST_WRITES_MS = 100;

/** Empties a topic during the faults, and aims one of them at a log that has no entry left. */
export function emptyLogs(names: readonly FaultName[]): Workload<SharedTopic> {
  return {
    // The window of message ids refuses the deletion of its records.
    canUse: (topic) => topic.deletable === "records" && !topic.has("message ids"),
    open: ({ world, clients, faults }, topics) => {
      const { cluster, coverage, dice } = world;
      if (names.length === 0) return {};
      const places = world.places(dice.pick(topics).name);
      const empty = async (): Promise<void> => {
        await world.sleep(300 + dice.below(700));
        for (const client of clients) if (!client.isLasting) client.pause(QUIET_MS);
        await world.sleep(LAST_WRITES_MS);
        for (const place of places) deleteBelow(world, place, (end) => end);
      };
      return {
        start: () => world.spawn(empty()),
        tick: () => {
          const emptied = places
            .flatMap((place) => [...cluster.replicasOf(nameOf(place)).values()])
            .find(({ log }) => log.lastIndex > 0 && log.firstIndex > log.lastIndex);
          if (emptied === undefined || coverage.has("log without entries")) return;
          coverage.add("log without entries");
          faults.strike(dice.oneIn(2) ? "power cut" : dice.pick(names), emptied.id);
        },
      };
    },
  };
}
