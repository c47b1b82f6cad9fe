import { connect } from "@stratalog/client";
import { eventually } from "../../test/integration/eventually.ts";
import { ProcessCluster } from "../../test/integration/process-cluster.ts";
import type { Application, Surroundings } from "./application.ts";
import { NumberedLines } from "./numbered-lines.ts";

const COPY = "origin.lines";

/** MirrorMaker 2 copies a topic from a second cluster of one broker. */
export async function mirrorMaker(around: Surroundings): Promise<Application> {
  const { client, bootstrap, processes } = around;
  const origin = await ProcessCluster.start({ brokers: 1, servesKafka: true });
  const originClient = connect({ brokers: origin.addresses });
  await originClient.admin().createTopic({ name: "lines", partitions: 1 });
  const producer = originClient.producer();
  const lines = new NumberedLines();
  const copied = async (): Promise<readonly string[]> => {
    const found: string[] = [];
    for await (const record of client.replay({ topic: COPY })) found.push(record.text() ?? "");
    return found;
  };
  return {
    stateTopic: "mm2-offsets.origin.internal",
    async start() {
      await processes.java("mirror", "org.apache.kafka.connect.mirror.MirrorMaker", {
        clusters: "origin,target",
        "origin.bootstrap.servers": origin.kafkaAddresses.join(),
        "target.bootstrap.servers": bootstrap,
        "origin->target.enabled": "true",
        "target->origin.emit.heartbeats.enabled": "false",
        "offset-syncs.topic.location": "target",
        "replication.factor": 3,
        "target.offset.flush.interval.ms": 500,
        "target.plugin.discovery": "service_load",
      });
      await eventually("the copy's topic", async () => {
        return (await client.admin().listTopics({ prefix: COPY })).length > 0;
      });
    },
    async work() {
      await lines.feed((some) => {
        return producer.sendBatch({ topic: "lines", records: some.map((value) => ({ value })) });
      });
      await eventually("the last line", async () => (await copied()).at(-1) === lines.all.at(-1));
    },
    verify: async () => lines.verify(await copied()),
    async [Symbol.asyncDispose]() {
      await originClient.close();
      await origin[Symbol.asyncDispose]();
    },
  };
}
