import { connect, type Stratalog } from "@stratalog/client";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab } from "../../kit/browser/console-tab.ts";

const MIB = 1024 * 1024;
const isAsked = canRun({
  need: "browser",
  isMet: isRequired("browser"),
  name: "the console with large data",
  reason: "takes a minute: STRATALOG_REQUIRE=browser",
});

/** Prints the time of a step, which depends on the machine and is not asserted. */
async function timed(name: string, step: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await step();
  process.stdout.write(`${name}: ${Math.round(performance.now() - startMs)} ms\n`);
}

describe.skipIf(!isAsked)("the console with large data", () => {
  let cluster: ProcessCluster;
  let log: Stratalog;
  let browser: Browser;
  const openTab = (id = 1) =>
    ConsoleTab.open(browser, `http://127.0.0.1:${cluster.broker(id).plan.httpPort}/#/nowhere`);

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      ProcessCluster.start({ brokers: 3 }),
      launchChromium(),
    ]);
    log = connect({ brokers: cluster.addresses });
  });
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it("opens a value of 16 MiB through a broker that does not lead, and sends it again", async () => {
    await log
      .admin()
      .createTopic({ name: "large", config: { "max.message.bytes": `${16 * MIB}` } });
    const { partitions } = await log.admin().describeTopic("large");
    // The SDK's producer stops at 15 MiB, and the batch needs room for its header.
    const records = [{ value: Buffer.alloc(16 * MIB - 1_024, "some words ") }];
    const leader = await log.connection({ brokerId: partitions[0]?.leader });
    await leader.call(
      "ProduceService",
      "produce",
      { topic: "large", records },
      { timeoutMs: 60_000 },
    );
    await using tab = await openTab(partitions[0]?.leader === 1 ? 2 : 1);
    await tab.go("topics/large", { record: "0-0" });
    await timed("a value of 16 MiB", () => tab.sees("Part 1 of 683"));
    await tab.press("Send again");
    await tab.press("Send");
    await tab.sees("2 of 2 records");
  });

  it("searches and scrolls through a million records in less than 300 MB", async () => {
    await log.admin().createTopic({ name: "million", partitions: 12 });
    const producer = log.producer();
    for (let first = 0; first < 1e6; first += 1e4) {
      const records = Array.from({ length: 1e4 }, (_, n) => ({
        key: `k${first + n}`,
        value: "x".repeat(100),
      }));
      await producer.sendBatch({ topic: "million", records });
    }
    await using tab = await openTab();
    await tab.go("topics/million", { q: "key:k7" });
    await timed("a search of a million records", () => tab.sees("1 found in 1,000,000 of"));
    await tab.go("topics/million");
    const tools = await tab.page.context().newCDPSession(tab.page);
    let heapBytes = 0;
    const scroll = async (): Promise<string> => {
      await tab.page.locator(".records").evaluate((list) => list.scrollTo(0, list.scrollHeight));
      heapBytes = Math.max(heapBytes, (await tools.send("Runtime.getHeapUsage")).usedSize);
      return await tab.page.innerText(".listing-foot");
    };
    await expect.poll(scroll).toContain("1,000,000 of 1,000,000 records");
    process.stdout.write(`largest heap of the page: ${Math.round(heapBytes / 1e6)} MB\n`);
    expect(heapBytes).toBeLessThan(300e6);
  });

  it("counts the live records that it skips", async () => {
    await log.admin().createTopic({ name: "flood" });
    await using tab = await openTab();
    await tab.go("topics/flood", { live: "on" });
    await tab.sees("This topic is empty");
    await log.producer().sendBatch({
      topic: "flood",
      records: Array.from({ length: 50_000 }, () => ({ value: "x" })),
    });
    await tab.sees(/of 50,000 records\s+[\d,]+ skipped/);
    const [shown, , skipped] = (await tab.page.innerText(".listing-foot"))
      .replaceAll(",", "")
      .match(/\d+/g)!;
    expect(Number(shown) + Number(skipped)).toBe(50_000);
  });

  it("lists, searches and maps 5,000 topics", async () => {
    for (let first = 0; first < 5_000; first += 100) {
      const names = Array.from({ length: 100 }, (_, n) => `t-${first + n}`);
      await Promise.all(
        names.map((name) => log.admin().createTopic({ name, replicationFactor: 1 })),
      );
    }
    await using tab = await openTab();
    await tab.go("");
    await tab.sees(/Healthy[^]*5,00\d/);
    await tab.go("topics");
    await timed("a list of 5,000 topics", () => tab.sees(/5,00\d topics/));
    await tab.fill("Find a topic", "4999");
    await expect
      .poll(async () => (await tab.cells("Topics")).map(([name]) => name))
      .toEqual(["t-4999"]);
  });
});
