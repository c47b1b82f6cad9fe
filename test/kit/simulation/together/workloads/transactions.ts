import type { Workload } from "../../runner/simulation.ts";
import { Ledger } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

const CHANGE_OF_MIND = new Error("the writer aborts");
const TIMEOUTS = { transactionTimeoutMs: 2_000, deliveryTimeoutMs: 4_000, maxBlockMs: 2_000 };

/** Commits and aborts records across topics. Readers get all of a transaction, or nothing. */
export const transactions: Workload<SharedTopic> = {
  canUse: (topic) => topic.has("transactions"),
  open: (simulation, topics) =>
    repeatCalls(simulation, "transactions", (log, process) => {
      const [ledger, { dice }] = [Ledger.of(process.world), process.world];
      const producer = log.producer(TIMEOUTS);
      return async () => {
        const records = Array.from({ length: 1 + dice.below(3) }, () =>
          ledger.draw(dice.pick(topics)),
        );
        for (const record of records) record.outcome = "uncommitted";
        const committed = producer.transaction(async (tx) => {
          for (const record of records) {
            const { topic, key, value } = record;
            if (topic.isOn("message ids") && dice.oneIn(2)) record.id = ledger.nextId(record);
            const { offset } = await tx.send({ topic: topic.name, key, value, id: record.id });
            record.offset = Number(offset);
            if (dice.oneIn(8)) await process.sleep(dice.below(1_000));
          }
          if (dice.oneIn(4)) throw CHANGE_OF_MIND;
          for (const record of records) record.outcome = "unknown";
        });
        try {
          await ledger.writing(records, committed);
        } catch (error) {
          if (error === CHANGE_OF_MIND) return;
          throw error;
        }
        for (const record of records) {
          ledger.onStored(record, Number(record.offset), process.instance);
          record.topic.acted.add("transactions");
        }
      };
    }),
};
