// A group member that stores batches in a file, and only then lets them count as done.
// Arguments: the brokers' addresses, and the file.
import { appendFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";

const [brokers, path] = process.argv.slice(2);
const log = connect({ brokers: brokers.split(","), requestTimeoutMs: 120_000 });
const consumer = log.consumer({
  group: "sink",
  topics: ["events"],
  from: "earliest",
  commitIntervalMs: 50,
  sessionTimeoutMs: 3_000,
});
for await (const batch of consumer.batches({ max: 20, maxWaitMs: 150 })) {
  const values = Array.from(batch, (record) => record.json());
  // A kill is most likely to hit while the batch is read but not stored.
  await delay(30);
  await appendFile(path, `${JSON.stringify(values)}\n`);
}
