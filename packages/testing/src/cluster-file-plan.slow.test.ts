import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

const PRODUCTION = `profile: production
topics:
  - { name: orders, partitions: 6, replicationFactor: 3, keyIndex: true, erasure: { withinMs: 7d } }
queues:
  - { name: invoicing, topic: orders }
  - name: mail
    attempts: 3
    replicationFactor: 3
    schedules:
      - { name: digest, cron: "0 7 * * *" }
users:
  - { name: shop, passwordFile: secrets/shop.password, grants: [{ write: orders }] }
quotas:
  - { user: shop, produce: 10MB/s }
`;

async function fileWith(text: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-file-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "stratalog.yaml"), text);
  return join(folder, "stratalog.yaml");
}

it.each([1, 3] as const)(
  "a cluster of %i starts with the topics, queues and schedules of a file for production",
  async (brokers) => {
    await using cluster = await startTestCluster({ brokers, apply: await fileWith(PRODUCTION) });
    await using log = cluster.connect();
    const orders = await log.admin().describeTopic("orders");
    expect([orders.partitions.length, orders.replicationFactor]).toEqual([6, brokers]);
    expect(orders.config).toContainEqual(
      expect.objectContaining({ name: "erasure.ms", value: "604800000" }),
    );
    await log.stream({ topic: "orders" }).append("o-1", [{}], { expected: "none" });
    expect(await log.admin().describeQueue("invoicing")).toMatchObject({ topic: "orders" });
    expect(await log.admin().describeQueue("mail")).toMatchObject({ attempts: 3 });
    expect(await log.queue({ name: "mail" }).schedules()).toMatchObject([{ name: "digest" }]);
    expect((await log.access().listUsers()).map(({ name }) => name)).not.toContain("shop");
  },
);

it.each([
  ["a mistake", "topics:\n  - { name: orders, partition: 6 }", /yaml:2: .*partitions/],
  [
    "what the brokers refuse",
    "topics:\n  - { name: a }\n  - { name: b, tieredStorage: true }",
    /yaml:3: topic b: /,
  ],
])("a file with %s fails the start, and names the line", async (_, text, says) => {
  await expect(startTestCluster({ apply: await fileWith(text) })).rejects.toThrow(says);
});

it("a missing file fails the start", async () => {
  await expect(startTestCluster({ apply: "absent.yaml" })).rejects.toThrow(
    "absent.yaml does not exist",
  );
});
