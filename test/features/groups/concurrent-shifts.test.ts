import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

it("loses none of several shifts of a group's offset: each counts or is refused", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const [admin, topic] = [log.admin(), "orders"];
  await admin.createTopic({ name: topic, partitions: 1 });
  await log.producer().sendBatch({ topic, records: Array(100).fill({ value: "x" }) });
  await admin.commitOffsets("billing", [{ topic, partition: 0, offset: 30n }]);
  const shifted = [1, 2, 4, 8].map((shift) =>
    admin.resetOffsets("billing", { to: { shift } }).then(
      () => shift,
      (error: unknown) => {
        expect(error).toMatchObject({ code: "STATE_CHANGED" });
        return 0;
      },
    ),
  );
  const offset = (await Promise.all(shifted)).reduce((sum, shift) => sum + shift, 30);
  expect(offset).toBeGreaterThan(30);
  expect((await admin.describeGroup("billing")).offsets).toMatchObject([
    { offset: BigInt(offset) },
  ]);
});
