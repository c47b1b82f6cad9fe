// The page of the recipe for server-sent events, in a browser, while a proxy answers for its server.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { sendEvents } from "../../../examples/server-sent-events.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { canUseBrowser } from "../../kit/browser/console-tab.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const RECIPE = readFileSync(join(repositoryRoot, "docs/recipes/server-sent-events.md"), "utf8");
const PAGE = /```html\n(.*?)```/s.exec(RECIPE)?.[1];
const PATIENT = { timeout: 60_000 };

it.skipIf(!canUseBrowser())("gets every record once across 502s", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "news", partitions: 1 });
  let [isDown, refusedCount] = [false, 0];
  const server = createServer((request, response) => {
    if (!request.url?.startsWith("/news"))
      response.setHeader("Content-Type", "text/html").end(PAGE);
    else if (isDown) response.writeHead(502).end(String(++refusedCount));
    else void sendEvents(log, "news", request, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  await using browser = await launchChromium();
  const page = await browser.newPage();
  const seen: string[] = [];
  page.on("console", (line) => {
    if (line.type() === "log") seen.push(line.text());
  });
  const opening = page.waitForResponse(/\/news/, PATIENT);
  await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, PATIENT);
  expect((await opening).headers()["x-accel-buffering"]).toBe("no");
  await expect.poll(() => page.evaluate("cursor")).not.toBe("");

  // The first outage comes before the first record.
  const sent: string[] = [];
  for (const value of ["one", "two"]) {
    [isDown, refusedCount] = [true, 0];
    server.closeAllConnections();
    await expect.poll(() => refusedCount).toBeGreaterThan(1);
    await log.producer().send({ topic: "news", value });
    sent.push(value);
    isDown = false;
    await expect.poll(() => seen).toEqual(sent);
  }
});
