import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { freePorts } from "../../test/kit/clusters/free-ports.ts";
import type { Application, Surroundings } from "./application.ts";
import { NumberedLines } from "./numbered-lines.ts";
import { restCall } from "./rest-call.ts";

const WORKER = {
  "group.id": "connect",
  "config.storage.topic": "connect-configs",
  "offset.storage.topic": "connect-offsets",
  "status.storage.topic": "connect-status",
  "key.converter": "org.apache.kafka.connect.storage.StringConverter",
  "value.converter": "org.apache.kafka.connect.storage.StringConverter",
  "offset.flush.interval.ms": 500,
  "scheduled.rebalance.max.delay.ms": 0,
  "plugin.discovery": "service_load",
};

/** Starts a worker in distributed mode on each port, and waits until all are healthy. */
export async function startWorkers(
  { bootstrap, processes }: Surroundings,
  ports: readonly number[],
  settings: Record<string, string> = {},
): Promise<void> {
  for (const [at, port] of ports.entries()) {
    await processes.java(`worker-${at}`, "org.apache.kafka.connect.cli.ConnectDistributed", {
      ...WORKER,
      ...settings,
      "bootstrap.servers": bootstrap,
      listeners: `http://127.0.0.1:${port}`,
    });
  }
  await Promise.all(ports.map((port) => restCall(port, "GET /health")));
}

/** Two workers of Kafka Connect copy a file into a topic, and the topic into another file. */
export async function kafkaConnect(around: Surroundings): Promise<Application> {
  const { directory } = around;
  const [input, output] = [join(directory, "input.txt"), join(directory, "output.txt")];
  await Promise.all([writeFile(input, ""), writeFile(output, "")]);
  await around.client.admin().createTopic({ name: "lines", partitions: 1 });
  const connectors = {
    source: { "connector.class": "FileStreamSource", file: input, topic: "lines" },
    sink: { "connector.class": "FileStreamSink", file: output, topics: "lines" },
  };
  const ports = await freePorts(2);
  const lines = new NumberedLines();
  const copied = async () => (await readFile(output, "utf8")).split("\n").slice(0, -1);
  return {
    stateTopic: "connect-offsets",
    async start() {
      await startWorkers(around, ports);
      // The second start finds the connectors in their topic.
      if (lines.all.length > 0) return;
      for (const [name, config] of Object.entries(connectors)) {
        await restCall(ports[0] ?? 0, `PUT /connectors/${name}/config`, config);
      }
    },
    async work() {
      await lines.feed((some) => appendFile(input, `${some.join("\n")}\n`));
      await eventually("the last line", async () => (await copied()).at(-1) === lines.all.at(-1));
    },
    verify: async () => lines.verify(await copied()),
  };
}
