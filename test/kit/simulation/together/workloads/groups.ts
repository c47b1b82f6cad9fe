import { must } from "@stratalog/simulator";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";
import { BUFFER_SIZES } from "./replays.ts";

/** Two members take sized batches slowly. A batch claims only what it has delivered. */
export const groups: Workload<SharedTopic> = {
  open: (simulation, topics) => {
    const { world } = simulation;
    const [ledger, { dice }] = [Ledger.of(world), world];
    const size = {
      max: dice.pick([1, 2, 10]),
      maxWaitMs: dice.pick([0, 50]),
      whole: dice.oneIn(2),
    };
    const batches: Written[][] = [];
    const consume = async (process: ClientProcess): Promise<void> => {
      const consumer = process.sdk().consumer({
        group: "readers",
        topics: topics.map(({ name }) => name),
        from: "earliest",
        autoOffsetReset: "earliest",
        sessionTimeoutMs: 3_000,
        bufferBytes: dice.pick(BUFFER_SIZES),
      });
      for await (const batch of consumer.batches(size)) {
        const got: Written[] = [];
        for (const record of batch) {
          got.push(ledger.onRead(record, process.instance));
          if (world.isStormy && dice.oneIn(5)) await process.sleep(dice.below(200));
        }
        if (got[0] === undefined) continue;
        const { topic, partition, offset: from = 0 } = got[0];
        must(size.whole || got.length <= size.max, `a batch has ${got.length} records`);
        ledger.onRange(
          { topic, partition, from, to: Number(batch.endOffset) },
          got,
          process.instance,
        );
        batches.push(got);
        world.coverage.add("batch of a group");
      }
    };
    for (const name of ["member-1", "member-2"]) simulation.reader(name, consume);
    return {
      behind: () => ledger.unread(topics, new Set(batches.flat()), "the group"),
      check: () => {
        for (const append of size.whole ? ledger.appends : []) {
          for (const batch of batches.filter((each) => each.some((one) => append.includes(one)))) {
            const missing = append.find((each) => !batch.includes(each) && !ledger.mayLack(each));
            must(missing === undefined, `a whole batch lacks ${missing && describe(missing)}`);
          }
        }
      },
    };
  },
};
