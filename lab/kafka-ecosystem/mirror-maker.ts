import { equal } from "node:assert/strict";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { Application, Surroundings } from "./application.ts";
import { NumberedLines } from "./numbered-lines.ts";

/** MirrorMaker names a copy after its source cluster. */
const COPY = "east.lines";
const RETENTION_MS = "86400000";

/**
 * MirrorMaker 2 copies a topic with its settings. One cluster is both source and target, so each
 * kill hits both of its sides.
 */
export async function mirrorMaker(around: Surroundings): Promise<Application> {
  const { client, bootstrap, processes } = around;
  const admin = client.admin();
  await admin.createTopic({
    name: "lines",
    partitions: 1,
    config: { "retention.ms": RETENTION_MS },
  });
  const producer = client.producer();
  const lines = new NumberedLines();
  async function copied(): Promise<readonly string[]> {
    const texts: string[] = [];
    for await (const record of client.replay({ topic: COPY })) texts.push(record.text() ?? "");
    return texts;
  }
  return {
    stateTopic: "mm2-offsets.east.internal",
    async start() {
      await processes.java("mirror", "org.apache.kafka.connect.mirror.MirrorMaker", {
        clusters: "east, west",
        "east.bootstrap.servers": bootstrap,
        "west.bootstrap.servers": bootstrap,
        "east->west.enabled": "true",
        "east->west.topics": "lines",
        "replication.factor": 3,
        "west.offset.flush.interval.ms": 500,
        "west.scheduled.rebalance.max.delay.ms": 0,
        "plugin.discovery": "service_load",
      });
      await eventually(`${COPY} exists`, async () =>
        (await admin.listTopics()).some(({ name }) => name === COPY),
      );
    },
    async work() {
      await lines.feed((some) =>
        producer.sendBatch({ topic: "lines", records: some.map((value) => ({ value })) }),
      );
      await eventually("the last line", async () => (await copied()).at(-1) === lines.all.at(-1));
    },
    async verify() {
      const { config } = await admin.describeTopic(COPY);
      equal(config.find(({ name }) => name === "retention.ms")?.value, RETENTION_MS);
      return lines.verify(await copied());
    },
  };
}
