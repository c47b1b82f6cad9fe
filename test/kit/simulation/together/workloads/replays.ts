import type { Stratalog } from "@stratalog/client";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { checkTimeOrder, Ledger, type Written } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** With the small ones, a reader's stream runs out of credit. */
export const BUFFER_SIZES = [1_024, 4_096, 1_000_000];

/** Replays whole topics. A replay has every record that was stored before it began. */
export const replays: Workload<SharedTopic> = {
  open: (simulation, topics) =>
    repeatCalls(simulation, "replays", (log, process) => async () => {
      await replay(log, process, process.world.dice.pick(topics));
      await process.sleep(300);
    }),
};

export async function replay(
  log: Stratalog,
  { world, instance }: ClientProcess,
  topic: SharedTopic,
): Promise<readonly Written[]> {
  const [ledger, sinceMs] = [Ledger.of(world), world.nowMs];
  const ends = world.places(topic.name).map(({ partition }) => ledger.end(topic, partition));
  const got: Written[] = [];
  const bufferBytes = world.dice.pick(BUFFER_SIZES);
  const orderBy = world.dice.pick(["partition", "time"] as const);
  for await (const record of log.replay({ topic: topic.name, bufferBytes, orderBy })) {
    got.push(ledger.onRead(record, instance, sinceMs));
  }
  if (orderBy === "time" && world.hasTrueTimestamps) checkTimeOrder(got, instance);
  for (const [partition, to] of ends.entries()) {
    const own = got.filter((record) => record.partition === partition);
    ledger.onRange({ topic, partition, from: 0, to }, own, instance);
  }
  world.coverage.add("replay");
  return got;
}
