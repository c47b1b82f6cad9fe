import { once } from "node:events";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { expectAccessible } from "./accessibility.ts";
import { MARKUP, MARKUP_SHOWN, numbers } from "./sample-records.ts";

const TAG = "<img src=x onerror=alert(1)>";
const HOUR_MS = 3_600_000;

let cluster: TestCluster;
let log: Stratalog;
let browser: Browser;
let tab: ConsoleTab;

async function createQueue(options: Parameters<ReturnType<Stratalog["admin"]>["createQueue"]>[0]) {
  await log.admin().createQueue({ partitions: 1, ...options });
  return log.queue({ name: options.name });
}

/** Completes `count` jobs, and lets one more fail until it is dead. */
async function runJobs(name: string, count: number): Promise<void> {
  const queue = log.queue({ name });
  await queue.addBatch(numbers(count).map((number) => ({ key: `${number}`, value: "" })));
  const bad = await queue.add({ value: "" });
  await using _worker = await queue.work({
    handler: async (job) => {
      if (job.partition === bad.partition && job.offset === bad.offset) await job.retry();
    },
  });
  await expect.poll(() => queue.counts()).toMatchObject({ waiting: 0, locked: 0, retrying: 0 });
}

async function find(by: "Key" | "Address", text: string): Promise<void> {
  await tab.press("Find a job");
  await tab.press(by);
  await tab.fill(by, text);
  await tab.page.keyboard.press("Enter");
}

describe.skipIf(!canUseBrowser())("a queue in the console", () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startTestCluster({ brokers: 3 }), launchChromium()]);
    log = cluster.connect();
    tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  });
  afterEach(() => expect(tab.complaints.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  it("shows schedules with their last job and a time that waits for it, and removes one", async () => {
    const queue = await createQueue({ name: "reports" });
    await tab.go("queues/reports/schedules");
    await tab.sees(/No schedules[^]*queue schedule reports nightly --cron '30 2 \* \* \*'/);
    await queue.schedule({ name: TAG, everyMs: 1_000, value: "" });
    await queue.schedule({ name: "leap", cron: "0 0 29 2 *", timeZone: "Asia/Tokyo", value: "" });
    await tab.sees(
      /Due\s+[\d-]+ [\d:]+\s+Job 0\/0\s+[\d-]+ [\d:]+\s+1\s+0[^]*0 0 29 2 \* in Asia\/Tokyo[^]*Not yet/,
    );
    await expectAccessible(tab);
    await tab.front.getByRole("link", { name: "Job 0/0" }).click();
    await tab.sees("schedule.name");
    await tab.go("queues/reports/schedules", { q: "img" });
    await tab.press("Remove");
    await tab.sees("It will add no more jobs");
    expect(await tab.front.innerText()).toContain(TAG);
    await tab.press("Remove");
    await tab.sees("Removed 1 schedule");
    expect(await queue.schedules()).toMatchObject([{ name: "leap" }]);
  });

  it("offers no action when it is read-only", async () => {
    await using other = await startTestCluster({ settings: { "console.mode": "read-only" } });
    await using client = other.connect();
    await client.admin().createQueue({ name: "q" });
    await client.queue({ name: "q" }).schedule({ name: "hourly", everyMs: HOUR_MS, value: "" });
    await using viewer = await ConsoleTab.open(browser, other.consoleUrls[0]!);
    await viewer.go("queues/q/schedules");
    await viewer.sees("every 1 h");
    expect(await viewer.front.getByRole("button").allInnerTexts()).toEqual([]);
  });

  it("finds a running job by its key, shows its progress and aborts it", async () => {
    const queue = await createQueue({ name: "videos", unique: "key", maxRunning: 2 });
    for (const key of [MARKUP, "ü", "last"]) await queue.add({ key, value: "", attempts: 7 });
    await using _worker = await queue.work({
      concurrency: 3,
      drainTimeoutMs: 1_000,
      handler: async (job) => {
        if (job.offset === 2n) return;
        job.progress(job.offset === 0n ? 0.29 : { step: TAG });
        await once(job.signal, "abort");
      },
    });
    await tab.go("queues/videos");
    await tab.sees(/limit of 2 running jobs[^]*attempt 1 of 7[^]*29%[^]*A running job to end/);
    await tab.sees(MARKUP_SHOWN);
    await find("Key", "ü");
    await tab.sees(`"step": "${TAG}"`);
    await tab.sees("7, set for this job");
    await expectAccessible(tab);
    await tab.press("Cancel job");
    await tab.press("Cancel job");
    await tab.sees("This job is finished");
    await find("Address", "0/0");
    await tab.sees(/Progress\s+29%/);
    await tab.press("Cancel job");
    await tab.press("Cancel job");
    await tab.sees("Jobs are listed until they are done");
  });

  it.each([
    ["Key", "nobody", /no unfinished or dead job has this key/i],
    ["Address", "17", "looks like 0/17"],
    ["Address", "4/0", "has no partition 4"],
    ["Address", "0/99", "has no job at this offset"],
  ] as const)("says why it finds no job by %s %s", async (by, text, reason) => {
    await tab.go("queues/videos");
    await find(by, text);
    await tab.sees(reason);
  });

  it("says that jobs wait for a hold or a rate, and ends the hold", async () => {
    const rate = { max: 1, perMs: HOUR_MS };
    const queue = await createQueue({ name: "hooks", rate, keepDeadMs: 14 * 24 * HOUR_MS });
    await queue.add({ value: "" });
    await using _worker = await queue.work({
      handler: (job) => job.release({ delayMs: HOUR_MS, holdQueue: true }),
    });
    await tab.go("queues/hooks");
    await tab.sees(/on hold for another \d+ min[^]*The end of the hold/);
    await tab.press("Resume");
    await tab.press("Resume");
    await tab.sees(/rate limit of 1 job in 1 h[^]*The rate limit/);
    await tab.go("queues/hooks/settings");
    await tab.sees(/1 job in 1 h, over all workers[^]*Removed after 14 days/);
  });

  it("lists completed jobs with their results, newest first, as text", async () => {
    const queue = await createQueue({ name: "renders", keepResultsMs: HOUR_MS });
    await tab.go("queues/renders/completed");
    await tab.sees("No completed jobs");
    await queue.addBatch(numbers(30).map((number) => ({ value: `page ${number}` })));
    for await (const job of queue.jobs({ name: TAG })) {
      if (job.offset === 28n) await job.fail(new Error(TAG));
      else await job.done({ result: job.offset === 27n ? "x".repeat(2e6) : { html: TAG } });
      if (job.offset === 29n) break;
    }
    await tab.sees(/Offset 29[^]*Done[^]*page 29\s+Offset 27\D+0\s+Done\s+not kept/);
    await tab.front.getByRole("link", { name: "Offset 29" }).click();
    await tab.sees(`"html": "${TAG}"`);
    await expectAccessible(tab);
    await tab.press("Older");
    await expect.poll(() => tab.cells("Completed jobs")).toHaveLength(4);
    await tab.press("All outcomes");
    await tab.sees(/Offset 28\D+0\s+Dead\s+<img/);
    expect(await tab.page.locator("main img").count()).toBe(0);
  });

  it("finds the outcomes behind a backlog, in a queue without results", async () => {
    const queue = await createQueue({ name: "backlog" });
    await queue.addBatch(numbers(12_000).map(() => ({ value: "" })));
    await queue.purge({ max: 26 });
    await tab.go("queues/backlog/completed");
    await tab.sees(/Offset 25\D+0\s+Cancelled/);
    await tab.press("Older");
    await expect
      .poll(async () => (await tab.cells("Completed jobs")).map(([job]) => job))
      .toEqual(["Offset 0"]);
  });

  it("shows the values of completed jobs after older records were deleted", async () => {
    const queue = await createQueue({ name: "trimmed", holdsRecords: false });
    for (const number of numbers(3)) await queue.add({ value: `letter ${number}` });
    await expect.poll(() => queue.peek()).toHaveLength(3);
    await queue.purge({ max: 3 });
    await log.admin().deleteRecords("trimmed", { before: { offset: 2n } });
    await tab.go("queues/trimmed/completed");
    await tab.sees(/Offset 2[^]*letter 2\s+Offset 1[^]*Offset 0/);
  });

  it("shows the busiest keys of a fair queue, and which are at their limit", async () => {
    const queue = await createQueue({ name: "tenants", fairBy: "key", maxRunningPerKey: 2 });
    await queue.addBatch([...numbers(5).map(() => ({ key: TAG, value: "" })), { value: "" }]);
    const loop = queue.jobs();
    for (const _ of numbers(3)) await loop.next();
    await tab.go("queues/tenants");
    await tab.front.getByRole("link", { name: "busiest keys" }).click();
    await expect
      .poll(() => tab.cells("Busiest keys"))
      .toEqual([
        [TAG, "At its limit", "3", "2", "0"],
        ["no key", "0", "1", "0"],
      ]);
    await expectAccessible(tab);
    await tab.go("queues/tenants/settings");
    await tab.sees(/Fairness\s+By key[^]*Limit for each key\s+2 running jobs/);
    await queue.close({ timeoutMs: 1_000 });
  });

  it("charts what all leaders have counted, and nothing of an earlier queue of its name", async () => {
    const settings = { name: "busy", partitions: 6, attempts: 2, backoffMs: 0 };
    await createQueue({ ...settings, topic: "earlier" });
    await runJobs("busy", 5);
    await log.admin().deleteQueue("busy");
    await createQueue(settings);
    await runJobs("busy", 60);
    await tab.go("queues/busy/activity");
    await tab.sees(/Jobs done\s+60 in[^]*Failed attempts\s+2 in[^]*Jobs that died\s+1 in/);
    await expectAccessible(tab);
    await tab.press("24 hours");
    await tab.sees(/Jobs done\s+60 in/);
  });

  it("says what its charts lack while a broker is down, and after its restart", async () => {
    await cluster.killBroker(3);
    await tab.go("queues/busy/activity");
    await tab.sees("leave out the jobs of broker 3: it does not respond");
    const kept = Number(/Jobs done\s+≥ (\d+)/.exec(await tab.front.innerText())?.[1]);
    await runJobs("busy", 60);
    await cluster.startBroker(3);
    await tab.sees(new RegExp(`Broker 3 has counted since[^]*Jobs done\\s+${kept + 60} in`));
  });
});
