import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { launchChromium } from "../../test/kit/browser/chromium.ts";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";

const IMAGES = join(repositoryRoot, "docs", "images");
/** The chart of records per second needs several samples to show a line. */
const CHART_MS = 15_000;

/** Replaces the manual's screenshots of the console. For the last one, it kills broker 3. */
export async function takeScreenshots(cluster: ProcessCluster): Promise<void> {
  await using browser = await launchChromium();
  const page = await browser.newPage({
    baseURL: `http://127.0.0.1:${cluster.broker(1).plan.httpPort}`,
    viewport: { width: 1_440, height: 708 },
    reducedMotion: "reduce",
    locale: "en-US",
    timezoneId: "UTC",
  });
  const see = (text: string): Promise<void> => page.getByText(text).first().waitFor();
  const save = async (name: string): Promise<void> => {
    const path = join(IMAGES, name);
    await page.mouse.move(0, 0);
    await page.screenshot({ path });
    console.log(path);
  };

  await page.emulateMedia({ colorScheme: "dark" });
  await page.goto(`/#/topics/orders?q=${encodeURIComponent("value.total > 100 lisbon")}`);
  await see("found in");
  await page.getByRole("row").nth(3).click();
  await see("History of this key");
  await save("console-records.png");

  await page.emulateMedia({ colorScheme: "light" });
  await page.goto("/#/");
  await see("Broker 3");
  await cluster.broker(3).kill();
  await see("1 broker down");
  await see("was elected");
  await delay(CHART_MS);
  await save("console-cluster.png");
}
