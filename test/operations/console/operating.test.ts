import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { seedMail } from "../../kit/loads/sample-mail.ts";
import { seedShop } from "../../kit/loads/sample-shop.ts";
import { strata } from "../../kit/strata/strata-process.ts";
import { expectAccessible } from "./accessibility.ts";
import { strataConsole } from "./strata-console.ts";

const NAME = "production Łódź";
const DAY_MS = 86_400_000;

let cluster: TestCluster;
let log: Stratalog;
let browser: Browser;

const open = (width = 1_440) =>
  ConsoleTab.open(browser, cluster.consoleUrls[0]!, { viewport: { width, height: 800 } });
const button = (tab: ConsoleTab, name: string) =>
  tab.front.getByRole("button", { name, exact: true });
const concerns = (tab: ConsoleTab) =>
  tab.page.getByLabel("Needs attention").getByRole("listitem").allInnerTexts();

async function change(tab: ConsoleTab, name: string, value: string): Promise<void> {
  const row = tab.page.getByRole("row", { name: new RegExp(`^${name}`) });
  await row.getByRole("button").click();
  await tab.fill(name, value);
}

describe.skipIf(!canUseBrowser())("the console for an operator", () => {
  beforeAll(async () => {
    const starting = startTestCluster({ brokers: 3, settings: { "console.cluster.name": NAME } });
    [cluster, browser] = await Promise.all([starting, launchChromium()]);
    log = cluster.connect();
    await Promise.all([seedShop(log), seedMail(log)]);
  });
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  it.each([1_440, 390])(
    "names the cluster on the page and in the title at %i px",
    async (width) => {
      await using tab = await open(width);
      await tab.go("topics/orders/settings");
      await tab.sees(NAME);
      await expect.poll(() => tab.page.title()).toBe(`${NAME} · orders · Stratalog`);
      await tab.press("Delete topic");
      await tab.sees(`on cluster ${NAME}`);
    },
  );

  it("lists a deleted topic, and restores it beside a new topic of its name", async () => {
    const { topicId } = await log.admin().createTopic({ name: "mistaken", partitions: 1 });
    await log.producer().send({ topic: "mistaken", value: "the only copy" });
    await using tab = await open();
    await tab.go("topics/mistaken/settings");
    await tab.press("Delete topic");
    await tab.sees("you can restore it");
    await tab.fill("Type its name to confirm", "mistaken");
    await tab.press("Delete");
    await tab.page.getByRole("link", { name: "1 deleted topic" }).click();
    await tab.sees("Restorable until");
    await expectAccessible(tab);

    await log.admin().createTopic({ name: "mistaken" });
    await tab.press("Restore");
    await tab.sees("Restore mistaken");
    await tab.press("Restore");
    await tab.sees("another topic has the name");
    await tab.fill("Name", "mistaken-old");
    await tab.press("Restore");
    await tab.sees("the only copy");
    expect(await log.admin().describeTopic("mistaken-old")).toMatchObject({ topicId });
  });

  it("names the profile of `strata console`, unless an address overrides it", async () => {
    const folder = mkdtempSync(join(tmpdir(), "stratalog-console-profile-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const env = { XDG_CONFIG_HOME: folder };
    const address = cluster.addresses[0]!;
    await strata(["profile", "add", "staging", "--brokers", cluster.addresses.join()], { env });
    for (const [brokers, name] of [
      [[], "staging"],
      [[address], address],
    ] as const) {
      const url = await strataConsole(brokers, { ...env, STRATALOG_PROFILE: "staging" });
      await using tab = await ConsoleTab.open(browser, new URL(url).origin);
      await expect.poll(() => tab.page.title()).toBe(`${name} · Log in · Stratalog`);
      await tab.page.goto(url);
      await expect.poll(() => tab.page.title()).toBe(`${name} · Cluster · Stratalog`);
    }
  });

  it("asks before a setting loses records, and takes units", async () => {
    await log.admin().createTopic({ name: "audit", config: { "retention.ms": `${7 * DAY_MS}` } });
    await using tab = await open();
    await tab.go("topics/audit/settings");
    await change(tab, "retention.ms", "30");
    await tab.sees(/from 7 days to 30 ms[^]*shorter retention deletes old records/);
    expect(await button(tab, "Save").isDisabled()).toBe(true);
    await expectAccessible(tab);
    await tab.fill("Type the topic's name to confirm", "audit");
    await tab.fill("retention.ms", "");
    await tab.sees("default may delete old records");
    expect(await button(tab, "Save").isDisabled()).toBe(true);
    await tab.fill("retention.ms", "30 moons");
    await tab.press("Save");
    await tab.front.getByRole("alert").getByText("30 moons").waitFor();
    await tab.fill("retention.ms", "30d");
    await tab.press("Save");
    await tab.sees(/This topic\s+2592000000\s+30 days/);
    await change(tab, "retention.bytes", "10GiB");
    await tab.sees("lower size limit deletes old records");
    await tab.fill("Type the topic's name to confirm", "audit");
    await tab.press("Save");
    await tab.sees(/This topic\s+10737418240/);
  });

  it("asks if someone has raised the retention while the dialog was open", async () => {
    await log.admin().createTopic({ name: "shared", config: { "retention.ms": `${DAY_MS}` } });
    await using tab = await open();
    await tab.go("topics/shared/settings");
    await change(tab, "retention.ms", "7d");
    await log.admin().alterConfig("shared", { set: { "retention.ms": "-1" } });
    await tab.sees(/changed in the meantime[^]*from unlimited to 7 days/);
    await tab.sees(/retention.ms\s+This topic\s+-1/);
    expect(await button(tab, "Save").isDisabled()).toBe(true);
  });

  it("marks a protected topic, and offers no loss until the protection is removed", async () => {
    await log.admin().createTopic({ name: "ledger" });
    await using tab = await open();
    await tab.go("topics/ledger/settings");
    await change(tab, "deletion.protection", "true");
    await tab.press("Save");
    await tab.sees(/3 replicas\s+Protected/);
    await tab.go("topics");
    await tab.sees(/ledger\s+Protected/);
    await tab.go("topics/ledger/settings");
    expect(await button(tab, "Delete topic").isDisabled()).toBe(true);
    await change(tab, "retention.ms", "1h");
    await tab.sees("the brokers refuse this change");
    expect(await button(tab, "Save").isDisabled()).toBe(true);
    await tab.press("Cancel");
    await change(tab, "deletion.protection", "false");
    await tab.press("Save");
    await expect.poll(() => button(tab, "Delete topic").isEnabled()).toBe(true);
  });

  it("shows the whole menu, a job's error, and replicas and retention on a phone", async () => {
    const config = { "retention.ms": `${3 * DAY_MS}`, "retention.bytes": `${2 ** 30}` };
    await log.admin().createTopic({ name: "clicks", replicationFactor: 1, config });
    await log.admin().createTopic({ name: "prices", config: { "cleanup.policy": "compact" } });
    await using tab = await open(390);
    await tab.go("topics");
    await tab.sees(/clicks\s+0\s+\d+ B\s+1\s+3 days, 1 GiB per partition/);
    await tab.sees(/prices\s+≤ 0\s+\d+ B\s+3\s+compacted/);
    for (const part of ["nav", ".scroller"]) {
      const hidden = tab.page.locator(part).evaluate((it) => it.scrollWidth - it.clientWidth);
      expect(await hidden, part).toBe(0);
    }
    for (const path of ["queues/mail", "queues/mail/completed"]) {
      await tab.go(path);
      await tab.sees("the mailbox does not exist");
    }
  });

  it("links from the first page to what needs attention, and to nothing else", async () => {
    await log.admin().pauseQueue("mail");
    await log.admin().resetOffsets("busy", { topics: ["orders"], to: "earliest" });
    await using member = log.consumer({ group: "busy", topics: ["orders"], commit: "manual" });
    for await (const _ of member) break;
    await using tab = await open();
    await expect
      .poll(() => concerns(tab))
      .toEqual([
        "Queue mail has 3 dead jobs",
        "Topic orders.dlq has 1 dead letter",
        "Queue mail is paused with 2 waiting jobs",
        "Group shipping has no members and is 960 records behind",
      ]);
    for (const [name, text] of [
      ["Queue mail", "BOUNCED"],
      ["Topic orders.dlq", "the card has expired"],
      ["Group shipping", "orders/11"],
    ] as const) {
      await tab.go("");
      await tab.page.getByRole("link", { name }).first().click();
      await tab.sees(text);
    }
  });

  it("leaves out a group that advances without members, as a projection in time order does", async () => {
    const admin = log.admin();
    await admin.resetOffsets("sales", { topics: ["orders"], to: "earliest" });
    await using tab = await open();
    await tab.sees("Group sales has no members");
    await tab.page.route("**/calls", async (route) => {
      if (route.request().postData()?.includes('"sales"'))
        await admin.resetOffsets("sales", { topics: ["orders"], to: { shift: 1 } });
      await route.continue();
    });
    await tab.page.reload();
    await tab.sees("Group shipping has no members");
    expect((await concerns(tab)).join()).not.toContain("sales");
    await tab.page.unrouteAll({ behavior: "wait" });
    await admin.deleteGroup("sales");
  });

  it("lists an unfinished restore, and a backlog until a worker takes a job", async () => {
    const admin = log.admin();
    for (const [name, source] of [
      ["half", "restore of half"],
      ["moved", "kafka"],
    ] as const) {
      await admin.createTopic({ name, partitions: 1, config: { "import.source": source } });
    }
    await admin.createQueue({ name: "idle", partitions: 1 });
    const queue = log.queue({ name: "idle" });
    await Promise.all(Array.from({ length: 200 }, () => queue.add({ value: "job" })));
    await expect.poll(async () => (await queue.counts()).oldestMs).toBeGreaterThan(5_000);
    await using tab = await open();
    await tab.sees("Queue idle has 200 waiting jobs, and no worker is running one");
    expect((await concerns(tab)).join()).toMatch(/^Topic half is not fully restored(?!.*moved)/);

    const [started, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await queue.work({
      handler: () => {
        started.resolve();
        return released.promise;
      },
    });
    await started.promise;
    await admin.alterConfig("half", { reset: ["import.source"] });
    await tab.page.reload();
    await tab.sees("Queue mail has 3 dead jobs");
    const left = await concerns(tab);
    released.resolve();
    await queue.close();
    await admin.deleteTopic("idle");
    expect(left.join()).not.toMatch(/idle|half/);
  });

  it("checks 50 groups of many, says so, and checks the others on request", async () => {
    const from = { topics: ["orders.dlq"], to: "earliest" } as const;
    for (let n = 0; n < 60; n++) await log.admin().resetOffsets(`a-${n}`, from);
    await using tab = await open();
    const asked = new Set<string>();
    tab.page.on("request", (request) => {
      for (const group of request.postData()?.match(/"a-\d+"/g) ?? []) asked.add(group);
    });
    await tab.go("");
    await tab.sees(/the check skipped 1\d of/);
    expect(asked.size).toBe(50);
    await tab.press("Check all");
    await tab.sees("Group shipping has no members");
    expect(await concerns(tab)).toHaveLength(6);
    await tab.page.getByRole("button", { name: "Show all" }).click();
    await tab.sees("Group a-9 has no members");
  });

  it("says that there may be more while a broker is down", async () => {
    await cluster.killBroker(3);
    await using tab = await open();
    await tab.sees("There may be more");
  });
});
