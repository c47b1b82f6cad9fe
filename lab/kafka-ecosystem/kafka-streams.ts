import { ok } from "node:assert/strict";
import { join } from "node:path";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { Application, Surroundings } from "./application.ts";
import { NumberedLines } from "./numbered-lines.ts";

const DIGITS = 10;

/** An application of Kafka Streams counts lines, at least once. */
export async function kafkaStreams(around: Surroundings): Promise<Application> {
  const { client, bootstrap, directory, processes } = around;
  for (const name of ["lines", "counts"]) await client.admin().createTopic({ name, partitions: 3 });
  const producer = client.producer();
  const lines = new NumberedLines();
  const view = await client.materialize<number>({
    topic: "counts",
    fold: (_count, record) => Number(record.text()),
  });
  const counts = () => [...view].map(([, count]) => count);
  return {
    stateTopic: "count-digits-changelog",
    start: () =>
      processes.java("streams", join(import.meta.dirname, "DigitCount.java"), {
        "application.id": "count",
        "bootstrap.servers": bootstrap,
        "state.dir": join(directory, "state"),
        "commit.interval.ms": 200,
        "repartition.purge.interval.ms": 1_000,
        // Streams does not leave its group, so the second start waits this long.
        "session.timeout.ms": 10_000,
      }),
    async work() {
      await lines.feed((some) => {
        const records = some.map((value) => ({ key: value, value }));
        return producer.sendBatch({ topic: "lines", records });
      });
      await eventually("every line is counted", async () => {
        await view.refresh();
        return view.size === DIGITS && Math.min(...counts()) >= lines.all.length / DIGITS;
      });
    },
    async verify() {
      await view.refresh();
      const surplus = counts().reduce((sum, count) => sum + count) - lines.all.length;
      ok(surplus < lines.all.length / 2, "the count began again: its offsets were lost");
      return `${lines.all.length} lines counted, ${surplus} twice`;
    },
  };
}
