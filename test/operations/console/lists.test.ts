import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { isRequired } from "../../kit/skips.ts";
import { expectAccessible } from "./accessibility.ts";
import { addDeadJobs } from "./dead-jobs.ts";
import { numbers } from "./sample-records.ts";

let cluster: TestCluster;
let log: Stratalog;
let browser: Browser;
let tab: ConsoleTab;

async function firstNames(table: string, count: number): Promise<readonly (string | undefined)[]> {
  return (await tab.cells(table)).slice(0, count).map(([name]) => name);
}

describe.skipIf(!canUseBrowser())("long lists in the console", () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startTestCluster(), launchChromium()]);
    log = cluster.connect();
    tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  });
  afterEach(() => expect(tab.complaints.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  it("sorts the topics of all pages by size and by records", async () => {
    const names = numbers(200).map((number) => `t-${100 + number}`);
    await Promise.all(names.map((name) => log.admin().createTopic({ name, partitions: 1 })));
    await using producer = log.producer();
    await producer.send({ topic: "t-299", value: "x".repeat(50_000) });
    await producer.send({ topic: "t-170", value: "x".repeat(9_000) });
    await Promise.all(numbers(20).map(() => producer.send({ topic: "t-250", value: "" })));
    await tab.go("topics", { page: "3" });
    await tab.press("Size");
    await expect.poll(() => firstNames("Topics", 3)).toEqual(["t-299", "t-170", "t-250"]);
    await expectAccessible(tab);
    await tab.press("Records");
    await tab.page.reload();
    await expect.poll(() => firstNames("Topics", 1)).toEqual(["t-250"]);
    await tab.press("Records");
    await expect.poll(() => firstNames("Topics", 1)).toEqual(["t-100"]);
  });

  it("sorts the groups of all pages by lag", async () => {
    await log.admin().createTopic({ name: "orders", partitions: 1 });
    await using producer = log.producer();
    const send = () => producer.send({ topic: "orders", value: "" });
    const start = (group: string) =>
      log.admin().resetOffsets(group, { topics: ["orders"], to: "latest" });
    for (const group of ["g-z", "g-250x"]) {
      await start(group);
      await Promise.all(numbers(5).map(send));
    }
    await Promise.all(numbers(228).map((number) => start(`g-${100 + number}`)));
    await tab.go("groups");
    await tab.sees("230 groups");
    await tab.press("Records behind");
    await expect.poll(() => firstNames("Groups", 3)).toEqual(["g-z", "g-250x", "g-100"]);
    await tab.sees(/Page 1 of 10[^]*g-z\s+No members\s+orders\s+0\s+10\s/);
    await expectAccessible(tab);
    await tab.fill("Find a group", "g-2");
    await expect.poll(() => firstNames("Groups", 2)).toEqual(["g-250x", "g-200"]);
  });

  it("says that groups may be missing while a coordinator is elected", async () => {
    await using viewer = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
    await viewer.page.route("**/api/v1/calls", async (route) => {
      const answer = await (await route.fetch()).json();
      for (const { response } of answer.outcomes) {
        if (response?.topics?.[0]?.name === "__groups")
          delete response.topics[0].partitions[0].leaderId;
      }
      await route.fulfill({ json: answer });
    });
    await viewer.go("groups");
    await viewer.sees(/At least 230 groups\s+A coordinator has not been elected yet/);
    await viewer.page.unrouteAll({ behavior: "ignoreErrors" });
  });

  it("says how many names Go to leaves out", async () => {
    await tab.go("groups");
    await tab.page.keyboard.press("Control+k");
    await tab.fill("Topic, queue, group or page", "t-1");
    await tab.sees("90 more");
    await tab.page.keyboard.press("Escape");
    await tab.page.reload();
  });

  it("finds dead jobs by their message among thousands", async () => {
    await log.admin().createQueue({ name: "mail", partitions: 2, attempts: 1 });
    await addDeadJobs(log, "mail", 2_500, (number) =>
      number % 80 === 0 ? `Mailbox ${number} is FULL` : "no such user",
    );
    await tab.go("queues/mail", { state: "dead" });
    await tab.fill("Error message", " is full");
    await tab.sees(/^32 found in 2,500 jobs/m);
    expect(await tab.cells("Jobs")).toHaveLength(25);
    await expectAccessible(tab);
    await tab.press("Next");
    await expect.poll(() => tab.cells("Jobs")).toHaveLength(7);
    await tab.fill("Error message", "mailbox 2480");
    await tab.sees(/^1 found[^]*Mailbox 2480 is FULL/m);
    await tab.fill("Error message", "nothing");
    await tab.sees(/^0 found[^]*Nothing matches/m);
    await tab.press("Revive dead jobs");
    await tab.sees("Jobs with other messages are revived too");
    await tab.page.keyboard.press("Escape");
  });

  it.runIf(isRequired("browser"))("says which messages it could not search", async () => {
    await log.admin().createQueue({ name: "many", partitions: 1, attempts: 1 });
    await addDeadJobs(log, "many", 10_050, (number) =>
      number === 10_049 ? `${"long ".repeat(50)}timeout` : "timeout",
    );
    await tab.go("queues/many", { error: "timeout" });
    await tab.sees("At least 9,999 found in 10,050 jobs");
    await tab.sees(/No message is stored for 50 failed jobs[^]*start of 1 other message/);
  });

  it.runIf(isRequired("browser"))(
    "says that a search has stopped at its limit, and goes on when asked",
    async () => {
      await log.admin().createQueue({ name: "backlog", partitions: 1 });
      await log.queue({ name: "backlog" }).addBatch(numbers(50_500).map(() => ({ value: "" })));
      await expect
        .poll(() => log.queue({ name: "backlog" }).counts())
        .toMatchObject({ waiting: 50_500 });
      await tab.go("queues/backlog", { error: "timeout" });
      await tab.sees(/stopped after 50,000 jobs[^]*Cannot tell whether any job matches/);
      await tab.press("Search all");
      await tab.sees(/^0 found in 50,500 jobs/m);
    },
  );

  it("tells a cancelled dead job from one that is still dead", async () => {
    await log.admin().createQueue({ name: "pair", partitions: 1, attempts: 1 });
    await addDeadJobs(log, "pair", 2, () => "broken");
    await tab.go("queues/pair", { job: "0-0" });
    await tab.press("Cancel job");
    await tab.press("Cancel job");
    await tab.sees(
      /Failed and removed\s+This job is finished: it was dead, and was then cancelled/,
    );
    await tab.go("queues/pair/completed");
    await tab.sees(/Offset 1\s+partition 0\s+Dead[^]*Offset 0\s+partition 0\s+Failed and removed/);
  });
});
