// A topic that is restored under another name still knows the producers that wrote to it.
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

it.each([
  ["a name that is new to it", []],
  ["a name that it has written to before", ["other"]],
])("stores what the same producer sends to %s", async (_what, earlier) => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const [admin, producer] = [log.admin(), log.producer()];
  for (const name of ["orders", "renamed"]) await admin.createTopic({ name });
  for (const value of ["a", "b"]) await producer.send({ topic: "orders", value });
  for (const value of earlier) await producer.send({ topic: "renamed", value });
  for (const name of ["orders", "renamed"]) await admin.deleteTopic(name);
  await admin.undeleteTopic({ name: "orders", as: "renamed" });
  await producer.send({ topic: "renamed", value: "c" });

  const values = [];
  for await (const record of log.replay({ topic: "renamed" })) values.push(record.text());
  expect(values).toEqual(["a", "b", "c"]);
});
