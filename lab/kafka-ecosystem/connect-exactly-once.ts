import { deepStrictEqual } from "node:assert/strict";
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePorts } from "../../test/kit/clusters/free-ports.ts";
import type { Application, Surroundings } from "./application.ts";
import { CommittedOutput } from "./committed-output.ts";
import { startWorkers } from "./kafka-connect.ts";
import { NumberedLines } from "./numbered-lines.ts";
import { restCall } from "./rest-call.ts";

/** Two workers of Kafka Connect copy a file into a topic, with its position in each transaction. */
export async function connectExactlyOnce(around: Surroundings): Promise<Application> {
  const file = join(around.directory, "input.txt");
  await writeFile(file, "");
  await around.client.admin().createTopic({ name: "lines", partitions: 1 });
  const ports = await freePorts(2);
  const lines = new NumberedLines();
  const output = new CommittedOutput(around, "lines", lines);
  return {
    isExactlyOnce: true,
    stateTopic: "connect-offsets",
    async start() {
      await startWorkers(around, ports, { "exactly.once.source.support": "enabled" });
      // Later starts find the connector in its topic.
      if (lines.all.length > 0) return;
      await restCall(ports[0] ?? 0, "PUT /connectors/source/config", {
        "connector.class": "FileStreamSource",
        "exactly.once.support": "required",
        // A transaction is then open most of the time, so a kill leaves one behind.
        "transaction.boundary": "interval",
        "transaction.boundary.interval.ms": 1_000,
        file,
        topic: "lines",
      });
    },
    async work() {
      await lines.feed((some) => appendFile(file, `${some.join("\n")}\n`));
      await output.complete();
    },
    async verify() {
      deepStrictEqual((await output.read()).texts, lines.all);
      return await output.verify();
    },
  };
}
