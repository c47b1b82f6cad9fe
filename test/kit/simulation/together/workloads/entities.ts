import { string } from "@stratalog/client";
import type { Workload } from "../../runner/simulation.ts";
import { Ledger } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** Reads an entity, and appends at its revision. Nothing may come between the two. */
export const entities: Workload<SharedTopic> = {
  canUse: (topic) => topic.has("key index"),
  open: (simulation, topics) =>
    repeatCalls(simulation, "entities", (log, { world, instance }) => {
      const [ledger, { dice }] = [Ledger.of(world), world];
      const options = {
        value: string,
        producer: { deliveryTimeoutMs: dice.pick([1_500, 10_000]) },
      };
      const streams = topics.map((topic) => ({
        topic,
        stream: log.stream({ topic: topic.name, ...options }),
      }));
      return async () => {
        const { topic, stream } = dice.pick(streams);
        if (!topic.isOn("key index")) return;
        const [key, sinceMs] = [ledger.drawKey(), world.nowMs];
        const entity = { topic, partition: topic.partitionOf(key), key };
        const to = ledger.end(topic, entity.partition);
        const { records, revision } = await stream.read(key);
        const got = records.map((record) => ledger.onRead(record, instance, sinceMs));
        ledger.onRange({ ...entity, from: 0, to }, got, instance);
        if (got.length > 0) topic.acted.add("key index");

        const events = Array.from({ length: 1 + dice.below(3) }, () => ledger.draw(topic, key));
        const values = events.map(({ value }) => String(value));
        const result = await ledger.writing(
          events,
          stream.append(key, values, { expected: revision }),
        );
        const first = Number(result.revision) + 1 - events.length;
        for (const [at, event] of events.entries()) ledger.onStored(event, first + at, instance);
        ledger.appends.push(events);
        if (revision === "none") return;
        ledger.onRange(
          { ...entity, from: Number(revision) + 1, to: first },
          [],
          `an append of ${instance}`,
        );
      };
    }),
};
