// Dead letters go back once, from any console or the command line.
import { connect, type Stratalog } from "@stratalog/client";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { isRequired } from "../../kit/skips.ts";
import { startStrata, strata } from "../../kit/strata/strata-process.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { expectAccessible } from "./accessibility.ts";
import { letterHeaders, numbers, stored } from "./sample-records.ts";

let cluster: ProcessCluster;
let log: Stratalog;
let browser: Browser;
let env: Record<string, string>;

const letterOf = (topic: string, n: number, padding = 0) => ({
  topic: `${topic}.dlq`,
  key: `${n}`,
  value: "x".repeat(padding),
  headers: letterHeaders(topic, n, "no"),
});

async function fail(topic: string, letters: readonly number[], padding = 0): Promise<void> {
  await log.admin().createTopic({ name: topic, partitions: 3, ifNotExists: true });
  await log.admin().createTopic({ name: `${topic}.dlq`, partitions: 1, ifNotExists: true });
  await using producer = log.producer();
  await Promise.all(letters.map((n) => producer.send(letterOf(topic, n, padding))));
}

const arrived = async (topic: string) =>
  (await stored(log, topic)).map((each) => Number(each.keyText())).toSorted((a, b) => a - b);

function openMailbox(brokerId: number, topic: string, query = ""): Promise<ConsoleTab> {
  const { httpPort } = cluster.broker(brokerId).plan;
  return ConsoleTab.open(
    browser,
    `http://127.0.0.1:${httpPort}/#/dead-letters/${topic}.dlq${query}`,
  );
}

const listed = async (tab: ConsoleTab) =>
  (await tab.cells("Records")).map((cells) => Number(cells.at(-3))).toSorted((a, b) => a - b);

describe.skipIf(!canUseBrowser())("dead letters in the console", () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      ProcessCluster.start({ brokers: 3 }),
      launchChromium(),
    ]);
    log = connect({ brokers: cluster.addresses });
    env = { STRATALOG_BROKERS: cluster.addresses.join() };
  });
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it("remembers a letter that was sent ahead of older ones, and does not send it with the rest", async () => {
    await fail("single", numbers(5));
    await using tab = await openMailbox(1, "single", "?record=0-3");
    await using other = await openMailbox(2, "single", "?record=0-3");
    await other.press("Send back");
    await tab.press("Send back");
    await tab.press("Send back");
    await tab.sees("4 waiting");
    await expect.poll(() => listed(tab)).toEqual([0, 1, 2, 4]);
    await tab.sees("4 of 4 records");
    await other.sees("was already sent back");
    await expectAccessible(other);
    await tab.go("dead-letters/single.dlq", { show: "All", record: "0-3" });
    await tab.sees("Was sent back");

    expect((await strata(["dlq", "list", "single.dlq"], { env })).stdout).toMatch(/dlq +5 +4$/m);
    const { stdout } = await strata(["dlq", "show", "single.dlq", "--json"], { env });
    expect(stdout.trim().split("\n")).toHaveLength(4);
    await tab.press("Send all back");
    await tab.press("Send back");
    await tab.sees("Sent 4 letters back");
    expect(await arrived("single")).toEqual(numbers(5));
  });

  it("lists and counts what it would send, with new letters and without aborted ones", async () => {
    await fail("open", [0]);
    await using tab = await openMailbox(1, "open");
    await tab.sees("1 waiting");
    await using producer = log.producer();
    const aborted = producer.transaction(async (tx) => {
      await tx.send(letterOf("open", 9));
      throw new Error("undone");
    });
    await expect(aborted).rejects.toThrow("undone");
    await fail("open", [1]);
    await expect.poll(() => listed(tab)).toEqual([0, 1]);
    await tab.sees("2 waiting");
    await tab.press("Send all back");
    await fail("open", [2]);
    await tab.sees("Send 3 letters back");
    await tab.press("Send back");
    await tab.sees("No dead letters are waiting");
    expect(await arrived("open")).toEqual([0, 1, 2]);
  });

  it("finishes its transaction when the page closes, and leaves the rest waiting", async () => {
    await fail("closed", numbers(1_500));
    {
      await using tab = await openMailbox(2, "closed");
      let chunkCount = 0;
      // A second chunk never leaves, however late the page closes.
      await tab.page.route("**/calls", async (route) => {
        const isChunk = route.request().postData()?.includes("inOrder") === true;
        if (!isChunk || chunkCount++ === 0) await route.continue();
      });
      await tab.press("Send all back");
      await tab.press("Send back");
      await eventually("a chunk has arrived", async () => (await arrived("closed")).length > 0);
    }
    const { stdout } = await strata(["dlq", "redrive", "closed.dlq"], { env });
    expect(Number(/^closed +([\d,]+)$/m.exec(stdout)?.[1]?.replace(",", ""))).toBeLessThan(1_500);
    expect(await arrived("closed")).toEqual(numbers(1_500));
  });

  it.runIf(isRequired("browser"))(
    "sends each once from two brokers and the command line, although a broker and the command are killed",
    async () => {
      // Each copy needs a batch of its own, so there are many transactions, and each is open for long.
      const count = 900;
      await log
        .admin()
        .createTopic({ name: "busy", partitions: 3, config: { "max.message.bytes": "1024" } });
      await fail("busy", numbers(count), 700);
      await using first = await openMailbox(1, "busy");
      await using second = await openMailbox(2, "busy");
      for (const tab of [first, second]) await tab.press("Send all back");
      const storedCount = async (): Promise<number> => {
        const ends = await log.admin().listOffsets({ topic: "busy", at: "latest" });
        return ends.reduce((sum, { offset }) => sum + Number(offset), 0);
      };
      const killed = startStrata(["dlq", "redrive", "busy.dlq"], env);
      await expect.poll(storedCount, { interval: 5 }).toBeGreaterThan(0);
      killed.child.kill("SIGKILL");
      const before = await storedCount();
      const command = startStrata(["dlq", "redrive", "busy.dlq"], env);
      await Promise.all([first.press("Send back"), second.press("Send back")]);
      await expect.poll(storedCount, { interval: 5 }).toBeGreaterThan(before);
      await cluster.broker(3).kill();
      await cluster.broker(3).start();

      const { code, stderr } = await command.finished;
      expect(code, stderr).toBe(0);
      for (const tab of [first, second]) {
        await expect.poll(() => tab.page.locator("dialog").count()).toBe(0);
        await tab.sees("None waiting");
      }
      expect(before).toBeLessThan(count);
      expect(await arrived("busy")).toEqual(numbers(count));
    },
  );
});
