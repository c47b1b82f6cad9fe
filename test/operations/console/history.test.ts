import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { isRequired } from "../../kit/skips.ts";
import { expectAccessible } from "./accessibility.ts";

const WEEK_MS = 7 * 86_400_000;
/** The second has more than the rows that a list keeps. */
const LARGE_HISTORIES = [
  ["indexed", 100_000],
  ["plain", 70_000],
];
const LONG = { interval: 200 };

describe.skipIf(!canUseBrowser())("a key's history and copies of its records", () => {
  let cluster: TestCluster;
  let log: Stratalog;
  let browser: Browser;
  let tab: ConsoleTab;

  beforeAll(async () => {
    cluster = await startTestCluster();
    log = cluster.connect();
    const admin = log.admin();
    await admin.createTopic({ name: "plain", partitions: 1 });
    await admin.createTopic({ name: "typed", partitions: 1 });
    await admin.createTopic({ name: "indexed", partitions: 1, keyIndex: true });
    const erasure = { withinMs: WEEK_MS };
    await admin.createTopic({ name: "people", partitions: 1, keyIndex: true, erasure });
    browser = await launchChromium();
    tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  });

  afterAll(async () => {
    await using _cluster = cluster;
    await using _log = log;
    await using _browser = browser;
    await tab[Symbol.asyncDispose]();
  });

  async function send(topic: string, key: string, values: readonly unknown[]) {
    await using producer = log.producer();
    return await producer.sendBatch({ topic, records: values.map((value) => ({ key, value })) });
  }
  /** Only the first event has an owner, so a state with one has seen all events. */
  const events = (count: number, more = {}) =>
    Array.from({ length: count }, (_, n) => (n === 0 ? { owner: "Ann" } : { n, ...more }));
  const panel = () => tab.page.getByRole("region", { name: "State of the key" });
  const seesState = (text: string) =>
    expect.poll(() => panel().getByRole("heading").allInnerTexts(), LONG).toEqual([text]);
  const state = async () => JSON.parse(await panel().locator("pre").innerText());
  const steps = () => tab.page.getByRole("list", { name: "History" }).getByRole("listitem");
  const stored = async (topic: string) => {
    const records = [];
    for await (const record of log.replay({ topic })) records.push(record);
    return records;
  };

  it.each([
    ["indexed", 2_500],
    ["plain", 2_500],
    ...(isRequired("browser") ? LARGE_HISTORIES : []),
  ])("opens at the current state in the topic %s with %i events", async (topic, count) => {
    const key = `account-${count}`;
    await send(topic, key, events(count));
    await tab.go(`topics/${topic}/history`, { key });
    const total = count.toLocaleString("en-US");
    await seesState(`State after record ${total} of ${total}`);
    expect(await state()).toEqual({ owner: "Ann", n: count - 1 });
    const [list, newest] = [await steps().last().locator("..").boundingBox(), steps().last()];
    expect((await newest.boundingBox()).y).toBeLessThan(list.y + list.height);
    await panel().getByLabel("Move in time").fill("2");
    await seesState(`State after record 2 of ${total}`);
    expect(await state()).toEqual({ owner: "Ann", n: 1 });
  });

  it.runIf(isRequired("browser"))(
    "says that a very long history is incomplete, and reads the rest when asked",
    async () => {
      await send("indexed", "endless", events(210_500));
      await tab.go("topics/indexed/history", { key: "endless" });
      await expect.poll(() => tab.page.innerText("main"), LONG).toMatch("Read earlier records");
      await tab.sees(/The newest 20[\d,]+ records[^]*of the 20[\d,]+ read[^]*may lack the fields/);
      expect(await state()).toEqual({ n: 210_499 });
      await tab.press("Read earlier records");
      await seesState("State after record 210,500 of 210,500");
      expect(await state()).toEqual({ owner: "Ann", n: 210_499 });
    },
  );

  it("shows a repeated event, every field, and the whole of a long change", async () => {
    const deposit = { type: "Deposited", cents: 500 };
    const wide = Object.fromEntries(Array.from({ length: 12 }, (_, n) => [`field${n}`, n]));
    const [old, now] = ["OLD", "NEW"].map((word) => `${"a ".repeat(99)}${word}${" z".repeat(99)}`);
    await send("indexed", "changes", [deposit, deposit, wide, { note: old }, { note: now }]);
    await tab.go("topics/indexed/history", { key: "changes" });
    await seesState("State after record 5 of 5");
    expect(await steps().nth(1).innerText()).toMatch(/type\s+"Deposited"\s+cents\s+500/);
    expect(await steps().nth(2).innerText()).not.toContain("field11");
    await tab.press("Show 4 more fields");
    await expect.poll(() => steps().nth(2).innerText()).toContain("field11");
    expect(await steps().last().innerText()).toMatch(/OLD[^]*NEW/);
    await steps().last().getByRole("button", { name: "Show in full" }).click();
    await expect.poll(() => steps().last().innerText()).toContain(`"${old}" "${now}"`);
    await expectAccessible(tab);
  });

  it("merges and compares large values, and compares all bytes of binary ones", async () => {
    const text = "x ".repeat(50_000);
    await send("indexed", "large", [
      { owner: "Ann" },
      { text, n: 1 },
      { text, n: 2 },
      { text: "" },
    ]);
    await tab.go("topics/indexed/history", { key: "large" });
    await seesState("State after record 4 of 4");
    expect(await state()).toEqual({ owner: "Ann", text: "", n: 2 });
    await steps().nth(2).getByRole("button", { name: "Compare these large values" }).click();
    await expect.poll(() => steps().nth(2).locator("del, ins").allInnerTexts()).toEqual(["1", "2"]);

    const binary = [1, 2].map((last) => Buffer.alloc(200, 0xff).fill(last, 199));
    await send("indexed", "binary", binary);
    await tab.go("topics/indexed/history", { key: "binary" });
    await tab.sees(/ff 01 …[f ]+02/);
  });

  it("names an erasure, and does not send its mark again", async () => {
    await using people = log.stream({ topic: "people" });
    await people.append("ann", [{ city: "Oslo" }]);
    await people.delete("ann");
    await people.delete("ann", { erase: true });
    await people.append("ann", [{ city: "Bergen" }]);
    await tab.go("topics/people/history", { key: "ann", record: "0-2" });
    await tab.sees(/The key was erased here[^]*Deleted[^]*Erased[^]*Bergen/);

    await tab.go("topics/people", { record: "0-2" });
    await tab.sees(/Erasure mark[^]*The key was erased here[^]*cannot be sent again/);
    const details = tab.page.locator(".bar:has(> .callout)");
    expect(await details.innerText()).not.toContain("As code");
    expect(await tab.page.innerText("body")).not.toMatch(/Send again|Edit and send/);
    await expectAccessible(tab);

    // A copy of a plain deletion is allowed, but must not become a mark.
    await tab.go("topics/people", { record: "0-1" });
    await tab.press("Edit and send");
    await tab.sees("the copy deletes its entity");
    await tab.press("Add header");
    await tab.fill("Header name", "stratalog.erase");
    await tab.press("Send");
    await tab.sees("would erase all records of its key for good");
    await tab.press("Cancel");
    expect(await stored("people")).toHaveLength(4);
  });

  it("keeps a typed value under Null value, and sends no header without a name", async () => {
    await send("typed", "k", ["first"]);
    await tab.go("topics/typed", { record: "0-0" });
    await tab.press("Edit and send");
    await tab.fill("Value", "typed by hand");
    await tab.front.getByLabel("Null value").check();
    await tab.front.getByLabel("Null value").uncheck();
    await tab.press("Add header");
    await tab.fill("Header value", "web");
    await tab.press("Send");
    await tab.sees(/header 1 has a value but no name/i);
    await tab.fill("Header name", "source");
    await tab.press("Add header");
    await tab.press("Send");
    await tab.sees("Sent to typed");
    const [, sent] = await stored("typed");
    expect([sent.text(), sent.headers.map(({ key }) => key)]).toEqual([
      "typed by hand",
      ["source"],
    ]);
  });
});
