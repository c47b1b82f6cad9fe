/**
 * A cluster to try the web console on: three brokers with a small shop that keeps taking orders, a
 * group that is behind, a dead letter, and a queue with jobs in every state. It ends at Ctrl-C and
 * leaves nothing.
 *
 *   npm run lab -- console-demo [--minutes 60] [--screenshots]
 *
 * With --screenshots, it replaces the images in docs/images and ends. That needs a Chromium on
 * the PATH or in STRATALOG_CHROMIUM.
 */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { seedMail } from "../../test/kit/loads/sample-mail.ts";
import { orderRecord, seedShop } from "../../test/kit/loads/sample-shop.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { takeScreenshots } from "./screenshots.ts";

const options = toolOptions({ minutes: 60, screenshots: false });
let endMs = Date.now() + 60_000 * options.minutes;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => (endMs = 0));

await using cluster = await ProcessCluster.start({ brokers: 3 });
await using log = connect({ brokers: cluster.addresses });
let number = await seedShop(log);
await seedMail(log);
for (const { plan, pid } of cluster.brokers) {
  console.log(`http://127.0.0.1:${plan.httpPort}/  broker ${plan.id}, process ${pid}`);
}
const ordering = keepOrdering();
try {
  if (options.screenshots) await takeScreenshots(cluster).finally(() => (endMs = 0));
} finally {
  await ordering;
}

async function keepOrdering(): Promise<void> {
  const producer = log.producer();
  while (Date.now() < endMs) {
    await producer
      .send(orderRecord(number++))
      .catch((error: unknown) => console.log(String(error)));
    await delay(500);
  }
}
