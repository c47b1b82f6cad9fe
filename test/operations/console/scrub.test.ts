import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { flipStoredBit } from "../../kit/faults/flip-stored-bit.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { expectAccessible } from "./accessibility.ts";

it.skipIf(!canUseBrowser())("the cluster's page shows the last scrub and its ranges", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using client = connect({
    brokers: cluster.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const config = { "segment.bytes": "1048576" };
  await client.admin().createTopic({ name: "ledger", partitions: 1, config });
  await using producer = client.producer();
  for (let at = 0; at < 30; at++) {
    await producer.send({ topic: "ledger", value: `entry ${at};`.padEnd(100_000) });
  }
  const brokers = [1, 2, 3].map((id) => cluster.broker(id));
  const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
  await runStrata("cluster health --wait 300", env);
  // Only frames before a checkpoint are repaired, and a stop writes one.
  await Promise.all(brokers.map((broker) => broker.stop()));
  await cluster.startAll();
  await runStrata("cluster health --wait 300", env);
  for (const { plan } of brokers) await flipStoredBit(plan.directory, "entry 3;");
  await flipStoredBit(cluster.broker(2).plan.directory, "entry 14;");
  await runStrata("cluster scrub --wait", env);

  await using browser = await launchChromium();
  await using tab = await ConsoleTab.open(
    browser,
    `http://127.0.0.1:${cluster.broker(1).plan.httpPort}/`,
  );
  await tab.go("");
  await tab.sees(/Broker 1\s+Next pass in \S+ ?\S*\s+[\d-]+ [\d:]+/);
  await tab.sees(/Broker 3\s+ledger\/0\s+3\s+Damaged/);
  await tab.sees(/Broker 2\s+ledger\/0\s+14\s+Repaired\s+from broker [13]/);
  await expectAccessible(tab);
  expect(tab.complaints).toEqual([]);
});
