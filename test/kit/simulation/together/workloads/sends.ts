import type { ProducerOptions } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

interface SendStyle {
  /** How many records may be sent at once. */
  readonly counts: readonly number[];
  readonly producer?: ProducerOptions;
  /** What to change about a record before it is sent. */
  readonly vary?: (record: Written, process: ClientProcess) => Partial<Written>;
}

/** Sends events and tombstones, several at once. Those of one key keep their order. */
export const sendsWith = (style: SendStyle): Workload<SharedTopic> => ({
  open: (simulation, topics) =>
    repeatCalls(simulation, "sends", (log, process) => {
      const { world, instance } = process;
      const [ledger, { dice }] = [Ledger.of(world), world];
      const producer = log.producer({
        deliveryTimeoutMs: dice.pick([1_500, 10_000]),
        ...style.producer,
      });
      const send = async (record: Written, isRepeat = false): Promise<void> => {
        const { topic, key, value, headers, id, timestamp } = record;
        const sent = producer.send({
          topic: topic.name,
          key,
          value,
          headers,
          id,
          ...(timestamp !== undefined && { timestamp }),
        });
        const { offset, duplicate } = await ledger.writing([record], sent);
        if (duplicate === true && isRepeat) return void topic.acted.add("message ids");
        must(duplicate !== true, `${describe(record)} has a new id for its key, but was dropped`);
        ledger.onStored(record, offset, instance);
        if (id === undefined || isRepeat || dice.oneIn(2)) return;
        await send(Object.assign(ledger.draw(topic, key), { id }), true);
      };
      return async () => {
        const records = Array.from({ length: dice.pick(style.counts) }, () => {
          const record = ledger.draw(
            dice.pick(topics),
            undefined,
            dice.oneIn(8) ? "tombstone" : "event",
          );
          if (record.topic.isOn("message ids") && dice.oneIn(2)) record.id = ledger.nextId(record);
          return Object.assign(record, style.vary?.(record, process));
        });
        const calls = records.map((record) => send(record));
        await Promise.all(calls.map((call) => call.catch(expectedCode)));
        await Promise.all(calls);
        for (const [at, record] of records.entries()) {
          const { topic, key, offset = 0 } = record;
          const before = records
            .slice(0, at)
            .findLast((each) => each.topic === topic && each.key === key);
          must(
            offset > (before?.offset ?? -1),
            `${describe(record)} has overtaken an earlier send`,
          );
        }
      };
    }),
});

export const sends = sendsWith({ counts: [1, 2, 6] });
