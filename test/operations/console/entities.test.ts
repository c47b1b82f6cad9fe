import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { expectAccessible } from "./accessibility.ts";

const topic = "bank";
/** Each key, and how the list shows it. */
const AWKWARD = [
  ["<img src=x onerror=alert(1)>", "<img src=x onerror=alert(1)>"],
  ["a/b?c=d&e#f %41+é", "a/b?c=d&e#f %41+é"],
  ["left\u202eright", "left‹U+202E›right"],
  ["two\nlines", "two lines"],
  [Uint8Array.of(0xff, 0, 1), "hex ff 00 01"],
] as const;

it.skipIf(!canUseBrowser())("a topic lists its entities, which lead to their events", async () => {
  await using cluster = await startTestCluster({ brokers: 3 });
  await using log = cluster.connect();
  await log.admin().createTopic({ name: topic, partitions: 4, keyIndex: true });
  await using accounts = log.stream({ topic });
  const customers = Array.from({ length: 70 }, (_, at) => `customer-${at}`);
  await Promise.all([...customers, "gone"].map((key) => accounts.append(key, [{ cents: 5 }])));
  await accounts.delete("gone");

  await using browser = await launchChromium();
  await using tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  const keys = async () => (await tab.cells("Entities")).map(([key]) => key);
  const link = (name: string) => tab.page.getByRole("link", { name, exact: true });
  await tab.go(`topics/${topic}`);
  await link("Entities").click();
  await expect.poll(keys).toHaveLength(50);
  const first = await keys();
  await expectAccessible(tab);
  await tab.press("Next");
  await expect.poll(keys).toHaveLength(20);
  const second = await keys();
  expect([...first, ...second].toSorted()).toEqual(customers.toSorted());
  await link(second[0]).click();
  await tab.sees(/1 record from the key index[^]*"cents": 5/);
  await tab.page.goBack();
  await expect.poll(keys).toEqual(second);

  await tab.fill("Key prefix", "customer-6");
  await expect.poll(keys).toHaveLength(11);
  await tab.fill("Key prefix", "gone");
  await tab.sees("No entities");

  await Promise.all(customers.map((key) => accounts.delete(key)));
  for (const [at, [key, shown]] of AWKWARD.entries()) {
    await accounts.append(key, [{ at }]);
    await tab.go(`topics/${topic}/entities`);
    await link(shown).waitFor();
    await link(shown).click();
    await tab.sees(new RegExp(`1 record from the key index[^]*"at": ${at}`));
  }
});
