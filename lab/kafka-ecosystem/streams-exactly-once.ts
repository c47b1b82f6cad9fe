import { equal } from "node:assert/strict";
import { join } from "node:path";
import type { Application, Surroundings } from "./application.ts";
import { CommittedOutput } from "./committed-output.ts";
import { NumberedLines } from "./numbered-lines.ts";

/** Kafka Streams with `exactly_once_v2` numbers lines, through a repartition topic and a store. */
export async function streamsExactlyOnce(around: Surroundings): Promise<Application> {
  const { client, bootstrap, directory, processes } = around;
  for (const name of ["lines", "numbered"]) {
    await client.admin().createTopic({ name, partitions: 3 });
  }
  const producer = client.producer();
  const lines = new NumberedLines();
  const output = new CommittedOutput(around, "numbered", lines);
  return {
    isExactlyOnce: true,
    stateTopic: "number-digits-changelog",
    start: () =>
      processes.java("streams", join(import.meta.dirname, "NumberByDigit.java"), {
        "application.id": "number",
        "bootstrap.servers": bootstrap,
        "processing.guarantee": "exactly_once_v2",
        "state.dir": join(directory, "state"),
        "num.stream.threads": 2,
        // Longer than the default, so that a kill is more likely to find a transaction open.
        "commit.interval.ms": 300,
        // A cache would merge the outputs of a key.
        "statestore.cache.max.bytes": 0,
        "repartition.purge.interval.ms": 1_000,
        // Shorter than a transaction's timeout, so that a successor finds pending offsets.
        "session.timeout.ms": 6_000,
        "heartbeat.interval.ms": 1_000,
      }),
    async work() {
      await lines.feed((some) => {
        const records = some.map((value) => ({ key: value, value }));
        return producer.sendBatch({ topic: "lines", records });
      });
      await output.complete();
    },
    async verify() {
      const counts = new Map<string | undefined, number>();
      for (const text of (await output.read()).texts) {
        const [line = "", count] = text.split(" ");
        const expected = (counts.get(line.at(-1)) ?? 0) + 1;
        equal(Number(count), expected, `the store was wrong at line ${line}`);
        counts.set(line.at(-1), expected);
      }
      return await output.verify();
    },
  };
}
