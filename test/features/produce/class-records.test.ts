import { expect, test } from "vitest";
import { startTestCluster } from "@stratalog/testing";

class Greeting {
  key = "ann";
  get value() {
    return "hello";
  }
}

test("a record or job whose value is a getter keeps it, and is no tombstone", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "mail", partitions: 1 });
  await log.producer().sendBatch({ topic: "mail", partition: 0, records: [new Greeting()] });
  const queue = log.queue({ name: "mail" });
  await queue.add(new Greeting());
  await queue.addBatch([new Greeting()], { delayMs: 1 });

  const values = [];
  for await (const record of log.replay({ topic: "mail" })) values.push(record.text());
  expect(values).toEqual(["hello", "hello", "hello"]);
});
