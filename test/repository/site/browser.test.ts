// The documentation site in a real browser: as `npm run site:build` builds it, and as
// `npm run site` serves it.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { OUTPUT_FOLDER, SITE_FOLDER, workingTree } from "../../../scripts/site/generator-input.mjs";
import { collectPages, sitePathOf } from "../../../scripts/site/pages.mjs";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { anchorsOf } from "../../kit/repository/check-links.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { DESKTOP, PHONE, SiteTab } from "./site-tab.ts";
import { startStaticHost } from "./static-host.ts";

const runs = canRun({
  need: "site",
  isMet: isRequired("site"),
  name: "the documentation site in a browser",
  reason: "`npm run test:all -- site` installs its generator and builds it",
});
const MAIN = join(SITE_FOLDER, "main.mjs");
/** A link that forgets the base works at the root of a host, and fails here. */
const BASE = "/manual/";
const node = (...args: string[]) =>
  promisify(execFile)(process.execPath, args, { cwd: SITE_FOLDER });

/** What a reader types, and how the address of one of the first three results begins. */
const SEARCHES = {
  "replay from an offset": "docs/guides/replaying.html",
  "load balancer": "docs/operations/reaching-a-cluster.html",
  GDPR: "docs/guides/event-sourcing/personal-data.html",
  "consumer group": "docs/guides/consuming.html",
  cron: "docs/guides/queues/schedules.html",
  helm: "docs/operations/kubernetes.html",
  sendBatch: "docs/reference/api/producing.html#sendbatch",
  NOT_ENOUGH_REPLICAS: "packages/client/ERRORS.html#row-NOT_ENOUGH_REPLICAS",
  stratalog_access_users: "packages/broker/METRICS.html#row-stratalog_access_users",
  "shutdown.timeout.ms": "docs/reference/settings.html#row-shutdown-timeout-ms",
};

const addressOf = (path: string): string => sitePathOf(workingTree, path).replace(/\.md$/, ".html");

/** Runs in the browser. It follows a link, which is several times as fast as loading the page. */
async function visit(href: string) {
  const all = (selector: string) => [...document.querySelectorAll(selector)];
  const [oldTitle] = all("h1");
  const link = document.body.appendChild(Object.assign(document.createElement("a"), { href }));
  link.click();
  link.remove();
  while (oldTitle!.isConnected || all(".diagram:not([data-theme])").length > 0) {
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  await Promise.all([...document.images].map((image) => image.decode()));
  return {
    ids: all("[id]").map(({ id }) => id),
    headings: all(".vp-doc :is(h1, h2, h3, h4, h5, h6)").map(({ id }) => id),
    links: all("a[href]").map((one) => (one as HTMLAnchorElement).href),
    overflow: document.documentElement.scrollWidth - innerWidth,
    cutPrograms: all("div[class*=language-]:not(.language-, .language-text) > pre")
      .filter((block) => block.scrollWidth > block.clientWidth)
      .map((block) => block.textContent.split("\n")[0]),
  };
}

describe.skipIf(!runs)("the documentation site", () => {
  let browser: Browser;
  let host: Awaited<ReturnType<typeof startStaticHost>>;
  let pages: Map<string, { text: string }>;

  beforeAll(async () => {
    await node(MAIN, "build", "--base", BASE);
    pages = collectPages(workingTree).pages;
    host = await startStaticHost(OUTPUT_FOLDER, BASE);
    browser = await launchChromium();
  }, DEADLINES.longTestMs);

  afterAll(async () => {
    await browser?.close();
    host?.close();
  });

  it.each([DESKTOP, PHONE])(
    "has GitHub's anchors, no broken link and nothing that is too wide, at $width",
    { timeout: DEADLINES.longTestMs },
    async (window) => {
      await using tab = await SiteTab.open(browser, host.url, window);
      await tab.go("docs/");
      const files = readdirSync(OUTPUT_FOLDER, { recursive: true, encoding: "utf8" });
      const targets = new Set(files.map((file) => host.url + file));
      const links = new Map<string, string>();
      for (const [path, { text }] of pages) {
        const address = host.url + addressOf(path);
        const shown = await tab.page.evaluate(visit, address);
        expect.soft(shown.overflow, path).toBe(0);
        if (window === DESKTOP) expect.soft(shown.cutPrograms, path).toEqual([]);
        const anchors = path.endsWith(".md")
          ? [...anchorsOf({ path, text })]
          : [expect.any(String)];
        expect.soft(shown.headings, path).toEqual(anchors);
        for (const id of shown.ids) targets.add(`${address}#${id}`);
        for (const link of shown.links) {
          links.set(decodeURI(link).replace(/\/(#|$)/, "/index.html$1"), path);
        }
      }
      const own = [...links].filter(([link]) => link.startsWith(`${new URL(host.url).origin}/`));
      expect(own.length).toBeGreaterThan(pages.size);
      expect(own.filter(([link]) => !targets.has(link))).toEqual([]);
    },
  );

  it("draws each diagram in light and dark, with text that a phone can show", async () => {
    await using tab = await SiteTab.open(browser, host.url, PHONE);
    const drawn = [...pages].filter(
      ([path, { text }]) => path.endsWith(".md") && /^```mermaid/m.test(text),
    );
    expect(drawn.length).toBeGreaterThan(5);
    for (const [path, { text }] of drawn) {
      await tab.go(addressOf(path));
      for (const [colorScheme, theme] of [
        ["dark", "dark"],
        ["light", "neutral"],
      ] as const) {
        await tab.page.emulateMedia({ colorScheme });
        const pictures = tab.page.locator(`.diagram[data-theme=${theme}] svg`);
        await expect
          .poll(() => pictures.count(), { message: path })
          .toBe(text.match(/^```mermaid/gm)!.length);
        const scales = await pictures.evaluateAll((all: SVGSVGElement[]) =>
          all.map((svg) => svg.clientWidth / svg.viewBox.baseVal.width),
        );
        expect(Math.min(...scales), path).toBeGreaterThan(0.65);
      }
    }
  });

  it.each([DESKTOP, PHONE])("finds the right pages, and opens them, at $width", async (window) => {
    await using tab = await SiteTab.open(browser, host.url, window);
    await tab.go("");
    for (const [words, wanted] of Object.entries(SEARCHES)) {
      const results = await tab.search(words);
      const rank = results.slice(0, 3).findIndex((result) => result.startsWith(wanted));
      expect.soft(rank, `${words}: ${results.join(" ")}`).not.toBe(-1);
      const chosen = Math.max(rank, 0);
      await tab.page.locator(".VPLocalSearchBox a.result").nth(chosen).click();
      await tab.page.waitForURL(host.url + results[chosen]);
      const place = tab.page.locator(`[id="${results[chosen]!.split("#")[1]}"]`);
      const isInView = (element: Element) => {
        const { top } = element.getBoundingClientRect();
        return top >= 0 && top < innerHeight;
      };
      await expect.poll(() => place.evaluate(isInView), { message: words }).toBe(true);
      await tab.page.evaluate(() => scrollTo(0, 0));
    }
  });

  it("has a menu that leads to a page with its diagram on a phone", async () => {
    await using tab = await SiteTab.open(browser, host.url, PHONE);
    await tab.go("docs/");
    await tab.page.getByRole("button", { name: "Menu" }).click();
    await tab.page.locator(".VPSidebar").getByRole("link", { name: "Concepts" }).click();
    await tab.page.locator(".diagram svg").first().waitFor();
    expect(await tab.page.title()).toBe("Concepts | Stratalog");
  });

  it.each([DESKTOP, PHONE])(
    "leads from its first screen to the tutorial, at $width",
    async (window) => {
      await using tab = await SiteTab.open(browser, host.url, window);
      await tab.go("");
      const button = tab.page.getByRole("link", { name: "Start the tutorial" });
      const { y, height } = (await button.boundingBox())!;
      expect(y + height).toBeLessThan(window.height);
      await button.click();
      await tab.page.waitForURL(`${host.url}docs/getting-started/tutorial.html`);
    },
  );

  it("fits the reference tables on a phone, and names their values", async () => {
    await using tab = await SiteTab.open(browser, host.url, PHONE);
    for (const path of [
      "packages/client/ERRORS",
      "docs/reference/client-options",
      "docs/reference/settings",
    ]) {
      await tab.go(`${path}.html`);
      const overflows = await tab.page
        .locator("table")
        .evaluateAll((all) => all.map((table) => table.scrollWidth - table.clientWidth));
      expect(Math.max(...overflows), path).toBe(0);
    }
    const labels = await tab.page
      .locator("#row-shutdown-timeout-ms td")
      .evaluateAll((all) => all.map((cell) => getComputedStyle(cell, "::before").content));
    expect(labels).toEqual(["none", "none", '"default: "', '"allowed values: "']);
  });

  it("has a margin between the outline and its rule", async () => {
    await using tab = await SiteTab.open(browser, host.url);
    await tab.go("docs/");
    const leftOf = async (selector: string) => (await tab.page.locator(selector).boundingBox())!.x;
    expect((await leftOf(".outline-title")) - (await leftOf(".VPDocAsideOutline"))).toBeGreaterThan(
      8,
    );
  });

  it("shows as text what Vue or VitePress would take for their own syntax", async () => {
    const lines = [
      "Job<T> {{ 1 + 1 }} <script>x()</script> :100: {.red}",
      "::: tip",
      "[[toc]]",
      "<<< ./a.ts",
    ];
    const program = `
      import { createMarkdownRenderer } from "vitepress";
      import { createSSRApp } from "vue";
      import { renderToString } from "vue/server-renderer";
      import { markdown } from "./.vitepress/markdown.mjs";
      const template = (await createMarkdownRenderer(".", markdown)).render(process.argv[1], {});
      console.log(await renderToString(createSSRApp({ template })));`;
    const source = [...lines, "`{{ code }}`"].join("\n\n");
    const { stdout } = await node("--input-type=module", "--eval", program, source);
    await using tab = await SiteTab.open(browser, host.url);
    await tab.page.setContent(stdout);
    expect(await tab.page.locator("p").allInnerTexts()).toEqual([...lines, "{{ code }}"]);
  });

  it("is served on loopback by `npm run site`, which names a port that is taken", async () => {
    const taken = new URL(host.url).port;
    await expect(node(MAIN, "serve", "--port", taken)).rejects.toThrow(
      `${taken} is already in use`,
    );
    const server = spawn(process.execPath, [MAIN, "serve"]);
    const ended = once(server, "close");
    onTestFinished(async () => {
      server.kill();
      await ended;
    });
    let output = "";
    server.stderr.on("data", (chunk) => (output += chunk));
    await eventually(
      () => output,
      () => output.includes("serving at"),
    );
    await using tab = await SiteTab.open(browser, /http:\/\/127\.0\.0\.1:\d+\//.exec(output)![0]);
    await tab.go("docs/getting-started/concepts.html");
    await tab.page.locator(".diagram svg").first().waitFor();
    expect((await tab.search("GDPR"))[0]).toContain(SEARCHES.GDPR);
  });
});
