// Dialogs whose subject changes while they are open, or while their request is on its way.
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";

let cluster: TestCluster;
let log: Stratalog;
let browser: Browser;

async function open(path: string, parameters?: Record<string, string>): Promise<ConsoleTab> {
  const url = `${cluster.consoleUrls[0]}#/${path}?${new URLSearchParams(parameters)}`;
  return await ConsoleTab.open(browser, url);
}

const isOffered = (tab: ConsoleTab, name: string) =>
  tab.front.getByRole("button", { name, exact: true }).isEnabled();

/** Makes a change after the page has sent a method's request, and before the broker gets it. */
async function overtake(tab: ConsoleTab, method: string, change: () => Promise<unknown>) {
  let changed: Promise<unknown> | undefined;
  await tab.page.route("**/api/v1/calls", async (route) => {
    const { calls } = route.request().postDataJSON() as {
      calls: { method: string; request: { dryRun?: boolean } }[];
    };
    if (calls.some((call) => call.method === method && call.request.dryRun !== true)) {
      await (changed ??= change());
    }
    await route.continue();
  });
}

const commit = (name: string, offset: bigint) =>
  log.admin().commitOffsets(name, [{ topic: name, partition: 0, offset }]);
const committed = async (name: string) =>
  (await log.admin().describeGroup(name)).offsets.map(({ offset }) => offset);

/** A topic with 100 records in its first partition, and a group of the same name at offset 30. */
async function seedGroup(name: string): Promise<void> {
  await log.admin().createTopic({ name, partitions: 2 });
  const records = Array(100).fill({ partition: 0, value: "x" });
  await log.producer().sendBatch({ topic: name, records });
  await commit(name, 30n);
}

async function planShift(name: string): Promise<ConsoleTab> {
  await seedGroup(name);
  const tab = await open(`groups/${name}`);
  await tab.press("Reset offsets");
  await tab.press("Shift");
  await tab.fill("Shift", "-5");
  await expect.poll(() => tab.cells("Plan")).toEqual([[`${name}/0`, "30", "25", "75"]]);
  return tab;
}

async function recreateTopic(name: string): Promise<void> {
  await log.admin().deleteTopic(name);
  await log.admin().createTopic({ name, partitions: 1 });
}

async function addDeadJob(name: string): Promise<void> {
  await using queue = log.queue({ name });
  const before = (await queue.counts()).dead;
  await queue.add({ value: "x" });
  await using _worker = await queue.work({ handler: (job) => job.fail({ message: "no" }) });
  await expect.poll(async () => (await queue.counts()).dead).toBe(before + 1);
}

/** A queue with a dead job at offset 0, and a schedule. */
async function seedQueue(name: string): Promise<void> {
  await log.admin().createQueue({ name, partitions: 1 });
  await addDeadJob(name);
  await log.queue({ name }).schedule({ name: "leap", cron: "0 0 29 2 *", value: "x" });
}

describe.skipIf(!canUseBrowser())("a dialog of the console", () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startTestCluster(), launchChromium()]);
    log = cluster.connect();
  });
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  describe("for a group", () => {
    it("follows its members and offsets, and shifts from where they are now", async () => {
      await using tab = await planShift("followed");
      const consumer = log.consumer({ group: "followed", topics: ["followed"] });
      const running = consumer.run({ handler: () => {} });
      await tab.sees("has 1 member");
      await expect.poll(async () => (await committed("followed"))[0]).toBe(100n);
      await consumer.close();
      await running;
      await expect.poll(() => tab.page.innerText("dialog")).not.toContain("has 1 member");
      await expect
        .poll(async () => (await tab.cells("Plan"))[0])
        .toEqual(["followed/0", "100", "95", "5"]);
      await tab.press("Store these offsets");
      await tab.sees(/Stored \d offset/);
      expect((await committed("followed"))[0]).toBe(95n);
    });

    it("counts a partition that was added while the group was stopped", async () => {
      const topic = "widened";
      await log.admin().createTopic({ name: topic, partitions: 1 });
      await log.producer().send({ topic, value: "read" });
      const consumer = log.consumer({ group: topic, topics: [topic] });
      for await (const _ of consumer) break;
      await consumer.commit();
      await consumer.close();
      await log.admin().addPartitions(topic, 2);
      const records = Array(20).fill({ partition: 1, value: "x" });
      await log.producer().sendBatch({ topic, records });
      await using tab = await open(`groups/${topic}`);
      await tab.sees(/Lag\s+20\s+records behind/);
      await tab.press("Reset offsets");
      await tab.press("End");
      await tab.sees("skip 20 records");
      await tab.press("Store these offsets");
      await tab.sees("Stored 2 offsets");
      expect(await committed(topic)).toEqual([1n, 20n]);
    });

    it("is refused if a commit overtakes the reset, and then shows the new plan", async () => {
      await using tab = await planShift("overtaken");
      await overtake(tab, "commitOffsets", () => commit("overtaken", 100n));
      await tab.press("Store these offsets");
      await tab.sees("has changed from 30 to 100 in the meantime");
      expect(await committed("overtaken")).toEqual([100n]);
      await expect.poll(() => tab.cells("Plan")).toEqual([["overtaken/0", "100", "95", "5"]]);
    });

    it("does not create a deleted group again, whose page loses its figures", async () => {
      await seedGroup("deleted");
      await using tab = await open("groups/deleted");
      await tab.press("Reset offsets");
      await tab.front.getByLabel("Partitions").selectOption("deleted/1");
      await overtake(tab, "commitOffsets", () => log.admin().deleteGroup("deleted"));
      await tab.press("Store these offsets");
      await tab.sees("group has been deleted in the meantime");
      await expect(committed("deleted")).rejects.toMatchObject({ code: "GROUP_NOT_FOUND" });
      await expect.poll(() => isOffered(tab, "Store these offsets")).toBe(false);
      await tab.press("Cancel");
      await tab.sees("There is no such group");
      expect(await tab.page.innerText("main")).not.toMatch(/Reset offsets|Delete group|behind/);
    });

    it("does not delete a group that has read on", async () => {
      await seedGroup("alive");
      await using tab = await open("groups/alive");
      await tab.press("Delete group");
      await tab.fill("Type its name to confirm", "alive");
      await overtake(tab, "deleteGroup", () => commit("alive", 31n));
      await tab.press("Delete");
      await tab.sees("has changed from 30 to 31");
      expect(await committed("alive")).toEqual([31n]);
    });

    it("plans with a partition's new leader", async () => {
      await using three = await startTestCluster({ brokers: 3 });
      await using client = three.connect();
      const [admin, topic] = [client.admin(), "moved"];
      await admin.createTopic({ name: topic, partitions: 1 });
      await admin.resetOffsets(topic, { topics: [topic], to: "earliest" });
      const leader = (await admin.describeTopic(topic)).partitions[0]!.leader!;
      await using tab = await ConsoleTab.open(browser, three.consoleUrls[leader % 3]!);
      await tab.go("groups/moved");
      await tab.press("Reset offsets");
      await expect.poll(() => tab.cells("Plan")).toEqual([["moved/0", "0", "0", "0"]]);
      await three.killBroker(leader);
      await client.producer().sendBatch({ topic, records: [{ value: "x" }] });
      await expect.poll(() => tab.cells("Plan")).toEqual([["moved/0", "0", "0", "1"]]);
      expect(await tab.page.innerText("dialog")).not.toContain("has no leader");
    });

    it("says that a time does not exist", async () => {
      await using tab = await planShift("timed");
      await tab.press("Time");
      await tab.fill("Time", "2027-02-31");
      await tab.sees("This is not a valid date or time");
    });
  });

  describe("for a topic", () => {
    const change = async (tab: ConsoleTab, value: string): Promise<void> => {
      await tab.page
        .getByRole("row", { name: /^retention.ms/ })
        .getByRole("button")
        .click();
      await tab.fill("retention.ms", value);
    };
    const retentionOf = async (name: string) =>
      (await log.admin().describeTopic(name)).config.find((each) => each.name === "retention.ms")
        ?.value;
    const setRetention = (name: string, value: string) =>
      log.admin().alterConfig(name, { set: { "retention.ms": value } });

    it("creates none with 0 partitions", async () => {
      await log.admin().createTopic({ name: "first" });
      await using tab = await open("topics");
      await tab.press("New topic");
      await tab.fill("Name", "none");
      await tab.fill("Partitions", "0");
      await tab.press("Create");
      await tab.sees("needs at least one partition");
    });

    it("does not shorten a retention that was raised while its request was on the way", async () => {
      await log.admin().createTopic({ name: "raised", config: { "retention.ms": "86400000" } });
      await using tab = await open("topics/raised/settings");
      await change(tab, "7d");
      await overtake(tab, "alterTopicConfig", () => setRetention("raised", "-1"));
      await tab.press("Save");
      await tab.sees("retention.ms of topic raised has changed in the meantime");
      await tab.sees("from unlimited to 7 days");
      expect(await retentionOf("raised")).toBe("-1");
    });

    it("asks for the name again when the loss has changed", async () => {
      await log.admin().createTopic({ name: "asked", config: { "retention.ms": "86400000" } });
      await using tab = await open("topics/asked/settings");
      await change(tab, "1h");
      await tab.fill("Type the topic's name to confirm", "asked");
      await setRetention("asked", "-1");
      await tab.sees("It is now unlimited");
      expect(await isOffered(tab, "Save")).toBe(false);
    });

    it("changes no setting of a later topic of the same name", async () => {
      await log.admin().createTopic({ name: "reborn", partitions: 1 });
      await using tab = await open("topics/reborn/settings");
      await change(tab, "1h");
      await tab.fill("Type the topic's name to confirm", "reborn");
      await overtake(tab, "alterTopicConfig", () => recreateTopic("reborn"));
      await tab.press("Save");
      await tab.sees("has another id now");
      await tab.sees("reborn was deleted and created again");
      expect(await isOffered(tab, "Save")).toBe(false);
      expect(await retentionOf("reborn")).not.toBe("3600000");
    });

    it("adds no partitions to a later topic of the same name", async () => {
      await log.admin().createTopic({ name: "grown", partitions: 1 });
      await using tab = await open("topics/grown/partitions");
      await tab.press("Add partitions");
      await overtake(tab, "addPartitions", () => recreateTopic("grown"));
      await tab.press("Add");
      await tab.sees("has another id now");
      expect((await log.admin().describeTopic("grown")).partitions).toHaveLength(1);
    });
  });

  describe("for a queue", () => {
    it("counts the dead jobs again, and revives no more than it has shown", async () => {
      await seedQueue("counted");
      await using tab = await open("queues/counted");
      await tab.press("Revive dead jobs");
      await tab.sees("Revive 1 job");
      await addDeadJob("counted");
      await overtake(tab, "reviveJobs", () => addDeadJob("counted"));
      await tab.press("Revive 2 jobs");
      await tab.sees("Revived 2 jobs");
      expect(await log.queue({ name: "counted" }).counts()).toMatchObject({ dead: 1 });
    });

    it("says when its job has left the queue", async () => {
      await seedQueue("purged");
      await using tab = await open("queues/purged", { job: "0-0" });
      await tab.press("Revive");
      await log.queue({ name: "purged" }).purge({ state: "dead" });
      await tab.sees("job has left the queue in the meantime");
      expect(await isOffered(tab, "Revive")).toBe(false);
    });

    it.each([
      { method: "alterQueue", path: "", opens: "Pause", verb: "Pause" },
      { method: "reviveJobs", path: "", opens: "Revive dead jobs", verb: "Revive 1 job" },
      { method: "cancelJob", path: "", opens: "Cancel job", verb: "Cancel job" },
      { method: "deleteSchedule", path: "/schedules", opens: "Remove", verb: "Remove" },
    ])("leaves a later queue of the same name alone at $method", async (row) => {
      const name = `later-${row.method}`;
      await seedQueue(name);
      await using tab = await open(`queues/${name}${row.path}`, { job: "0-0" });
      await tab.press(row.opens);
      await overtake(tab, row.method, async () => {
        await log.admin().deleteTopic(name);
        await seedQueue(name);
      });
      const answered = tab.page.waitForResponse((response) => {
        const body = response.request().postData() ?? "";
        return body.includes(`"${row.method}"`) && !body.includes('"dryRun":true');
      });
      await tab.press(row.verb);
      expect(await (await answered).text()).toContain("was deleted and created again");
      await tab.sees(`${name} was deleted and created again`);
      expect(await log.queue({ name }).counts()).toMatchObject({ dead: 1 });
    });
  });

  it("does not abort the transaction that follows the one it has shown", async () => {
    await log.admin().createTopic({ name: "ledger" });
    await using producer = log.producer({
      transactionalId: "teller",
      transactionTimeoutMs: 600_000,
    });
    const begin = async () => {
      const [sent, ending] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      const running = producer.transaction(async (transaction) => {
        await transaction.send({ topic: "ledger", value: "x" });
        sent.resolve();
        await ending.promise;
      });
      await sent.promise;
      return async () => {
        ending.resolve();
        await running;
      };
    };
    let commitOpen = await begin();
    await using tab = await open("transactions/teller");
    await tab.press("Abort");
    await overtake(tab, "abortTransaction", async () => {
      await commitOpen();
      commitOpen = await begin();
    });
    await tab.press("Abort");
    await tab.sees("Nothing was aborted");
    await commitOpen();
  });
});
