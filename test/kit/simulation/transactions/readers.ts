// The programs that read, all with the SDK but the one that asks for a group's offsets.
import { type ConsumedRecord, string } from "@stratalog/client";
import { type ClientProcess, expectedCode } from "../runner/client-process.ts";
import { TIMEOUT_MS } from "./transaction-plan.ts";
import { CONSUMED } from "./wire-writer.ts";

/** The names of the queue and of the pipeline's group. */
export const QUEUE = "jobs";
export const PIPELINE = "pipeline";

function seen({ topic, partition, offset, value }: ConsumedRecord<unknown, string>) {
  return { type: "read", topic, partition, offset: Number(offset), value: value ?? "" } as const;
}

/** Reads `events` and `table` from their start. */
export async function follow(process: ClientProcess): Promise<void> {
  const { world, instance: reader } = process;
  const places = world.places().filter(({ topic }) => topic !== "doomed");
  for (const place of places) world.record({ type: "seek", reader, ...place, offset: 0 });
  const assign = places.map((place) => ({ ...place, offset: "earliest" as const }));
  const consumer = process.sdk().consumer({ assign, value: string, autoOffsetReset: "earliest" });
  for await (const record of consumer) {
    world.record({ ...seen(record), reader, atMs: world.nowMs });
    world.step({ name: "read", brokers: [] });
  }
}

/** Does the jobs of the queue. */
export async function work(process: ClientProcess): Promise<void> {
  const { world } = process;
  await process
    .sdk()
    .queue({ name: QUEUE, value: string })
    .work({
      concurrency: 4,
      handler: (job) => {
        world.record({ ...seen(job), atMs: world.nowMs });
        world.coverage.add("job");
      },
    });
  await new Promise(() => {});
}

/** Copies `events` to `derived`. Static names take over from a predecessor at once. */
export function transform(process: ClientProcess, isStatic: boolean): Promise<void> {
  const { world, name, instance } = process;
  const member = { group: PIPELINE, topics: ["events"], ...(isStatic && { instanceId: name }) };
  const consumer = process.sdk().consumer({ ...member, fromBeginning: true, value: string });
  return consumer.transform({
    concurrency: world.dice.pick([1, 4]),
    producer: { transactionTimeoutMs: TIMEOUT_MS, ...(isStatic && { transactionalId: name }) },
    handler: async (record) => {
      world.record({ ...seen(record), atMs: world.nowMs });
      if (world.dice.oneIn(4)) await process.sleep(world.dice.below(150));
      return { topic: "derived", value: `${record.value}|${instance}` };
    },
  });
}

/** Asks for a group's offset, as a partition's new owner does, when records have become visible. */
export function watchPosition(process: ClientProcess, group: string): void {
  const { world } = process;
  const { topic, partition } = CONSUMED;
  const request = { groupId: group, partitions: [{ topic, partitions: [partition] }] };
  let isAsking = false;
  const ask = async (): Promise<void> => {
    const fromMs = world.nowMs + 0.001;
    try {
      await process.sleep(0.001);
      const { offsets } = await process.ask("group", (to, limits) =>
        to.call("GroupService", "fetchOffsets", request, limits),
      );
      world.record({
        type: "position",
        group,
        ...CONSUMED,
        offset: offsets[0]?.offset ?? -1,
        fromMs,
      });
      world.coverage.add("position");
    } catch (error) {
      expectedCode(error);
    }
    isAsking = false;
  };
  world.onStep(({ name }) => {
    if (name !== "read" || isAsking || !world.isStormy) return;
    isAsking = true;
    world.spawn(ask());
  });
}
