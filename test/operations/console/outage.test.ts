import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { expectAccessible } from "./accessibility.ts";
import { addDeadJobs } from "./dead-jobs.ts";

let cluster: TestCluster;
let browser: Browser;
let tab: ConsoleTab;

/** Every page that could not look must avoid these claims. */
const CLAIMS =
  /No (?:consumer groups|transaction|jobs|key has|entities|completed|schedules)|Found no|Nothing matches|None waiting|\b0 (?:groups|open|behind)/;

describe.skipIf(!canUseBrowser())("the console with two of three brokers down", () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startTestCluster({ brokers: 3 }), launchChromium()]);
    {
      await using log = cluster.connect();
      const admin = log.admin();
      await admin.createTopic({ name: "orders", partitions: 2, keyIndex: true });
      await admin.resetOffsets("billing", { topics: ["orders"], to: "earliest" });
      await admin.createQueue({ name: "mail", partitions: 2, attempts: 1, fairBy: "key" });
      await addDeadJobs(log, "mail", 56, () => "no such user");
      await log.queue({ name: "mail" }).schedule({ name: "leap", cron: "0 0 29 2 *", value: "" });
    }
    await cluster.killBroker(2);
    await cluster.killBroker(3);
    tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
    // The last broker leads its partitions until it notices that it has no majority.
    await tab.page.goto(new URL("#/queues", cluster.consoleUrls[0]).href);
    await tab.page.getByText("2 partitions unavailable").waitFor({ timeout: DEADLINES.waitMs });
  });
  afterEach(() => expect(tab.complaints.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it.each([
    ["", {}, /Cannot tell whether anything needs attention/],
    ["groups", {}, /Groups\s+Unknown[^]*Cannot tell whether there are groups/],
    ["transactions", {}, /Transactions\s+Unknown[^]*Cannot tell whether there are open trans/],
    ["topics", { sort: "size" }, /Slowest group that answered[^]*Leader missing[^]*Unknown/],
    ["queues", {}, /mail\s+2 partitions unavailable/],
    ["queues/mail", {}, /Cannot tell whether there are jobs/],
    ["queues/mail", { state: "dead" }, /Cannot tell whether any job matches/],
    ["queues/mail", { error: "user" }, /The matches leave out partitions 0, 1[^]*Cannot tell/],
    ["queues/mail/keys", {}, /Cannot tell whether there are keys with jobs/],
    ["queues/mail/completed", {}, /Partition 0 does not respond/],
    ["queues/mail/schedules", {}, /The runs leave out[^]*leap/],
    ["topics/orders/entities", {}, /Error: /],
  ])("says on page '%s' with %o what it does not know", async (path, parameters, text) => {
    await tab.go(path, parameters);
    await tab.sees(text);
    expect(await tab.page.innerText("main")).not.toMatch(CLAIMS);
  });

  it("does not say that no group has a name", async () => {
    await tab.go("groups");
    await tab.sees("Cannot tell");
    await expectAccessible(tab);
    await tab.page.keyboard.press("Control+k");
    await tab.fill("Topic, queue, group or page", "billing");
    await expect.poll(() => tab.front.innerText()).toMatch("groups may be missing");
    expect(await tab.front.innerText()).not.toMatch(CLAIMS);
    await tab.page.reload();
  });

  it("shows a name at the start of an error as it is", async () => {
    // Which error a real partition gives depends on the broker that led it.
    const error = { code: "LEADER_NOT_AVAILABLE", message: "orders/1 has no leader", details: {} };
    await tab.page.route("**/api/v1/calls", (route) =>
      route.fulfill({ status: 503, json: { error } }),
    );
    await tab.go("groups");
    await tab.sees("orders/1 has no leader");
  });
});
