// A transform stays exactly once when its input is deleted and restored.
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

it("commits no result without its offset while the input is deleted", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ logger: silentLogger });
  const admin = log.admin();
  for (const name of ["orders", "invoices"]) await admin.createTopic({ name });
  await log.producer().send({ topic: "orders", value: "o-1" });
  await using consumer = log.consumer({ group: "billing", topics: ["orders"] });
  let isRevoked = false;
  consumer.on("revoked", () => {
    isRevoked = true;
  });
  const groupEpoch = async () => (await admin.describeGroup("billing")).groupEpoch;
  let callCount = 0;
  const running = consumer.transform({
    handler: async (record) => {
      if (++callCount === 1) {
        const before = await groupEpoch();
        await admin.deleteTopic("orders");
        // The group drops the topic, but the member keeps its partition until this handler has ended.
        await expect.poll(groupEpoch).toBeGreaterThan(before);
      }
      return [{ topic: "invoices", value: record.text() }];
    },
  });
  await expect.poll(() => isRevoked).toBe(true);
  await admin.undeleteTopic({ name: "orders" });
  await Promise.race([running, admin.waitForGroup("billing", { topic: "orders", to: "end" })]);

  const invoices = [];
  for await (const record of log.replay({ topic: "invoices" })) invoices.push(record.text());
  expect(invoices).toEqual(["o-1"]);
});
