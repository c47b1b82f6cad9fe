import { readFileSync, statSync } from "node:fs";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser, BrowserContextOptions } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { isRequired } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { expectAccessible } from "./accessibility.ts";

const START_MS = Date.parse("2026-01-04T00:00Z");
const ORDER_COUNT = 12_000;
const FIVE_MINUTES = "time >= 2026-01-04T01:00Z time < 2026-01-04T01:05Z";
const BATCHES = "**/api/v1/batches";

const jsonLines = (text: string) =>
  text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));

describe.skipIf(!canUseBrowser())("searching and saving records", () => {
  let cluster: TestCluster;
  let log: Stratalog;
  let browser: Browser;
  const env = () => ({ STRATALOG_BROKERS: cluster.addresses.join() });
  const consoleUrl = () => cluster.consoleUrls[0]!;
  const openTab = (options: BrowserContextOptions = {}, url = `${consoleUrl()}#/nowhere`) =>
    ConsoleTab.open(browser, url, { timezoneId: "UTC", ...options });
  const footer = (tab: ConsoleTab) => tab.page.innerText(".listing-foot");
  const download = (tab: ConsoleTab) =>
    tab.page.waitForEvent("download", { timeout: DEADLINES.waitMs });

  /** The records that the command line prints, oldest first. */
  async function replayed(topic: string) {
    const { stdout } = await runStrata(`replay ${topic} --json`, env());
    return jsonLines(stdout).sort((a, b) => a.timestamp - b.timestamp);
  }

  async function restart(brokerId: number): Promise<void> {
    await cluster.startBroker(brokerId);
    await runStrata("cluster health --wait 300", env());
  }

  /** Kills the leader of a partition of `orders` when the tab has read that partition in part. */
  async function killLeaderMidway(tab: ConsoleTab): Promise<{ killed: Promise<number> }> {
    const ledByOthers = async () =>
      (await log.admin().describeTopic("orders")).partitions.filter(
        ({ leader = 1 }) => leader !== 1,
      );
    const { partition, leader } = await vi.waitUntil(
      async () => (await ledByOthers())[0],
      DEADLINES.waitMs,
    );
    const killed = Promise.withResolvers<number>();
    let readCount = 0;
    await tab.page.route(BATCHES, async (route) => {
      if (route.request().postDataJSON().partition === partition && ++readCount === 2) {
        await cluster.killBroker(leader!);
        killed.resolve(leader!);
      }
      await route.continue();
    });
    return { killed: killed.promise };
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      startTestCluster({ brokers: 3, settings: { "log.cleaner.backoff.ms": 100 } }),
      launchChromium(),
    ]);
    log = cluster.connect();
    const config = { "retention.ms": "-1" };
    await log.admin().createTopic({ name: "orders", partitions: 6, config });
    for (let first = 0; first < ORDER_COUNT; first += 1_000) {
      const records = Array.from({ length: 1_000 }, (_, at) => first + at).map((n) => ({
        partition: n % 6,
        timestamp: START_MS + 2_000 * n,
        key: n === 7 ? Uint8Array.of(0, 0xff, 1) : `k${n}`,
        value: n === 8 ? null : { orderId: `o-${n}`, rest: n % 7 },
        headers: { source: n % 2 === 0 ? "web" : "app" },
      }));
      await log.producer().sendBatch({ topic: "orders", records });
    }
  });
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  it("counts and saves the matches that the list has not loaded", async () => {
    const wanted = (await replayed("orders")).slice(1_800, 1_950);
    await using tab = await openTab();
    await tab.go("topics/orders", { q: FIVE_MINUTES });
    await expect.poll(() => footer(tab)).toMatch(/^150 found in 12,000 of 12,000 records/);
    expect(await tab.saved()).toEqual(wanted);
    await tab.sees("Saved 150 records as orders.jsonl");
  });

  it("saves the records that it has counted, and no later ones", async () => {
    await log.admin().createTopic({ name: "growing" });
    await log.producer().send({ topic: "growing", value: "counted" });
    await using tab = await openTab();
    await tab.go("topics/growing");
    await tab.sees("1 of 1 record");
    await log.producer().send({ topic: "growing", value: "later" });
    expect(await tab.saved()).toMatchObject([{ value: "counted" }]);
  });

  it("says that a count is not final, and saves what it has not read yet", async () => {
    await using tab = await openTab();
    await tab.go("topics/orders", { q: "header.source:web", from: "start" });
    await tab.sees(/At least [\d,]+ found[^]*Find more/);
    expect(await tab.saved()).toHaveLength(ORDER_COUNT / 2);
    await tab.press("Find more");
    await expect.poll(() => footer(tab)).toMatch(/^6,000 found/);
  });

  it("finds what the list shows, and names what it does not understand", async () => {
    await using tab = await openTab({ timezoneId: "Asia/Kolkata" });
    await tab.go("topics/orders", { from: "offset", at: "1", partition: "1" });
    await tab.sees("hex 00 ff 01");
    const [time, , , key] = (await tab.cells("Records"))[0];
    const filters = [
      [`time = ${time}`, "o-7"],
      [`time >= ${time} time < 2026-01-04 05:30:15.000`, "o-7"],
      [`key:${key}`, "o-7"],
      ["keyhex:00FF01", "o-7"],
      ['keyhex:"00 ff 01"', "o-7"],
      ["key:k2 AND header.source:web", "o-2"],
      ["value.orderId = 'o-1'", "o-1"],
      ["value:deletion", "k8"],
    ];
    for (const [filter, found] of filters) {
      await tab.go("topics/orders");
      await tab.fill("Filter records", filter);
      await expect.poll(() => footer(tab), { message: filter }).toMatch(/^1 found/);
      expect(await tab.page.innerText(".records")).toContain(found);
    }
    await tab.fill("Filter records", "key:k1 OR key:k2");
    await tab.sees("OR is not supported");
  });

  it.each([
    ["Filter records", {}, "time >= 2026-01-04 02:00 time < 2026-01-04 02:05"],
    ["First time", { from: "time", q: "time < 2026-01-04T01:05Z" }, "2026-01-04 02:00"],
  ])("gives a link with a time in %s the same meaning in every zone", async (box, at, typed) => {
    await using berlin = await openTab({ timezoneId: "Europe/Berlin" });
    await berlin.go("topics/orders", at);
    await berlin.fill(box, typed);
    await berlin.sees("150 found");
    expect(await berlin.page.getByLabel(box).inputValue()).toBe(typed);
    await using tokyo = await openTab({ timezoneId: "Asia/Tokyo" }, berlin.page.url());
    await tokyo.sees("150 found");
    expect(await tokyo.page.getByLabel(box).inputValue()).toContain("2026-01-04T02:00+01:00");
    const saved = await tokyo.saved();
    expect([saved.length, saved[0].key]).toEqual([150, "k1800"]);
  });

  it("reads a time without a zone in a link as UTC, and shows that", async () => {
    await using tab = await openTab({ timezoneId: "Asia/Tokyo" });
    await tab.go("topics/orders", { q: FIVE_MINUTES.replaceAll("Z", "") });
    await tab.sees("150 found");
    expect(await tab.page.getByLabel("Filter records").inputValue()).toBe(FIVE_MINUTES);
  });

  it("asks before it saves a file without an unreadable batch", async () => {
    await log.admin().createTopic({ name: "damaged", partitions: 2 });
    for (const partition of [0, 1])
      await log.producer().send({ topic: "damaged", partition, value: `entry ${partition}` });
    await using tab = await openTab();
    await tab.page.route(BATCHES, async (route) => {
      const response = await route.fetch();
      const body = await response.body();
      if (body.includes("entry 1")) body[body.indexOf("entry 1")] ^= 1;
      await route.fulfill({ response, body });
    });
    await tab.go("topics/damaged", { q: "entry" });
    await tab.sees(/At least 1 found[^]*Incomplete/);
    await tab.press("Save");
    await tab.press("Save");
    await tab.front.getByText("offsets 0 to 0 cannot be read").waitFor();
    const [file] = await Promise.all([download(tab), tab.press("Save only 1 record")]);
    expect(file.suggestedFilename()).toBe("damaged.partial.jsonl");
    expect(jsonLines(readFileSync(await file.path(), "utf8"))).toMatchObject([{ partition: 0 }]);
  });

  it("saves the records of compressed segments", async () => {
    await log.admin().createTopic({ name: "packed", config: { "segment.bytes": "65536" } });
    for (let n = 0; n < 30; n++)
      await log.producer().send({ topic: "packed", value: `entry ${n};`.padEnd(10_000) });
    await log.admin().alterConfig("packed", { set: { "segment.compression.delay.ms": "0" } });
    await using tab = await openTab();
    await tab.go("", { partition: "packed/0" });
    await tab.sees(/Size\s+29\d.\d KiB\s+On disk\s+\d\d?.\d KiB\s+To compress\s+0 B/i);
    await tab.go("topics/packed", { q: "entry" });
    await expect.poll(() => footer(tab)).toMatch(/^30 found/);
    expect(await tab.saved()).toEqual(await replayed("packed"));
  });

  it.runIf(isRequired("browser"))("says what the limit of a file leaves out", async () => {
    await log.admin().createTopic({ name: "wide" });
    // JSON takes six characters for each of these bytes, so 44 values fill a file.
    const value = Buffer.alloc(500_000, 1);
    for (let n = 0; n < 46; n++) await log.producer().send({ topic: "wide", value });
    await using tab = await openTab();
    await tab.go("topics/wide");
    await tab.sees("46 of 46 records");
    await tab.press("Save");
    await tab.press("Save");
    await tab.sees(/the newest 44 records. It leaves out the rest[^]*strata replay wide/);
    const [file] = await Promise.all([download(tab), tab.press("Save only 44 records")]);
    expect(file.suggestedFilename()).toBe("wide.partial.jsonl");
    expect(Math.floor(statSync(await file.path()).size / 3e6)).toBe(44);
    await file.delete();
  });

  it("finds and saves the command line's records while leaders change", async () => {
    const wanted = (await replayed("orders")).filter(({ value }) => value?.endsWith('"rest":3}'));
    const filter = "value.rest = 3 time < 2026-01-04T00:20Z";
    await using tab = await openTab();
    const search = await killLeaderMidway(tab);
    await tab.go("topics/orders", { q: filter });
    const first = wanted.filter(({ timestamp }) => timestamp < START_MS + 20 * 60_000);
    await search.killed;
    await expect.poll(() => footer(tab)).toMatch(new RegExp(`^${first.length} found`));
    expect(await tab.saved()).toEqual(first);
    await restart(await search.killed);

    await tab.go("topics/orders", { q: "value.rest = 3", from: "start" });
    await tab.sees(/[1-9][\d,]* found[^]*As code/);
    await tab.page.locator(".listing-foot [aria-busy=false]").waitFor();
    await tab.press("Save");
    const saving = await killLeaderMidway(tab);
    const [file] = await Promise.all([download(tab), tab.press("Save")]);
    expect(file.suggestedFilename()).toBe("orders.jsonl");
    expect(jsonLines(readFileSync(await file.path(), "utf8"))).toEqual(wanted);
    await restart(await saving.killed);
  });

  it("waits with a file for a partition that has no leader", async () => {
    await log.admin().createTopic({ name: "single", partitions: 3, replicationFactor: 1 });
    const records = [0, 1, 2].map((n) => ({
      partition: n,
      value: `v${n}`,
      timestamp: Date.now() + n,
    }));
    await log.producer().sendBatch({ topic: "single", records });
    const wanted = await replayed("single");
    const { partitions } = await log.admin().describeTopic("single");
    const { partition } = partitions.find(({ replicas }) => replicas[0] === 2)!;
    await cluster.killBroker(2);
    await using tab = await openTab();
    await tab.go("topics/single", { q: `v${partition}` });
    await tab.sees(/Not all records could be read[^]*So far 0 found/);
    await tab.go("topics/single", { q: "v" });
    await tab.sees(/At least 2 found[^]*Incomplete/);
    await tab.press("Save");
    await tab.press("Save");
    await tab.front.getByText(`Records of partition ${partition} are missing`).waitFor();
    await tab.sees("Save only 2 records");
    await expectAccessible(tab);
    const [file] = await Promise.all([download(tab), cluster.startBroker(2)]);
    expect(file.suggestedFilename()).toBe("single.jsonl");
    expect(jsonLines(readFileSync(await file.path(), "utf8"))).toEqual(wanted);
  });
});
