import type { Consumer } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

/** Reads until the consumer ends; resolves with the code of the error that it ended with. */
async function endOf(consumer: Consumer): Promise<string> {
  try {
    for await (const _record of consumer);
    return "closed";
  } catch (error) {
    return (error as { readonly code: string }).code;
  }
}

it("of two consumers with one static name the later one stays, and they do not fight", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 4 });
  const options = { group: "billing", topics: ["orders"], instanceId: "worker-1" };
  const earlier = log.consumer(options);
  const earlierEnd = endOf(earlier);
  await expect.poll(() => earlier.assignment.length).toBe(4);

  const later = log.consumer(options);
  let assignedCount = 0;
  later.on("assigned", () => {
    assignedCount++;
  });
  const laterEnd = endOf(later);
  await expect(earlierEnd).resolves.toBe("FENCED_INSTANCE_ID");
  await expect.poll(() => later.assignment.length).toBe(4);
  expect(assignedCount).toBe(1);
  await later.close();
  await expect(laterEnd).resolves.toBe("closed");
});
