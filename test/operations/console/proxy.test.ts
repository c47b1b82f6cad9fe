// The console behind a proxy that serves it under a path and drops the port of Host, as nginx does.
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { canUseBrowser } from "../../kit/browser/console-tab.ts";

const PREFIX = "/kafka";

it.skipIf(!canUseBrowser())("works behind a proxy, and names a missing slash", async () => {
  const proxy = createServer();
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}${PREFIX}`;
  await using cluster = await startTestCluster({ settings: { "console.url": `${address}/` } });
  proxy.on("request", (near, answer) => {
    const { url = "", method, headers } = near;
    if (!url.startsWith(PREFIX)) return void answer.writeHead(404).end();
    const path = url.slice(PREFIX.length) || "/";
    const options = { path, method, headers: { ...headers, host: "127.0.0.1" } };
    near
      .pipe(request(cluster.consoleUrls[0]!, options))
      .on("response", (far) => far.pipe(answer.writeHead(far.statusCode!, far.headers)))
      .on("error", () => answer.destroy());
  });
  await using browser = await launchChromium();
  const page = await browser.newPage();
  page.setDefaultTimeout(DEADLINES.waitMs);
  const hint = page.getByText("must end with a slash");

  await page.goto(address);
  await hint.waitFor();
  await page.goto(`${address}/`);
  await page.getByText("Create the first topic").waitFor();
  expect(await hint.count()).toBe(0);
});
