import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core";
import { expect } from "vitest";
import { canRun } from "../skips.ts";
import { chromiumPath } from "./chromium.ts";

const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

export function canUseBrowser(): boolean {
  const reason = "no Chromium on the PATH or in STRATALOG_CHROMIUM";
  return canRun({
    need: "browser",
    isMet: chromiumPath !== undefined,
    name: "the console in a browser",
    reason,
  });
}

/** A browser tab with the console. It notes errors, policy reports and requests to elsewhere. */
export class ConsoleTab implements AsyncDisposable {
  readonly page: Page;
  readonly complaints: string[] = [];
  readonly #url: string;

  static async open(
    browser: Browser,
    url: string,
    options: BrowserContextOptions = {},
  ): Promise<ConsoleTab> {
    const page = await browser.newPage({
      viewport: { width: 1_440, height: 900 },
      reducedMotion: "reduce",
      permissions: ["clipboard-read", "clipboard-write"],
      ...options,
    });
    const tab = new ConsoleTab(page, url);
    await page.goto(url);
    return tab;
  }

  private constructor(page: Page, url: string) {
    this.page = page;
    this.#url = new URL(url).origin;
    page.on("pageerror", (error) => this.complaints.push(String(error.stack)));
    page.on("console", (message) => {
      // The browser also logs each request to a broker that a test has killed, or that refuses it.
      if (!/net::ERR_|status of (?:401|403|503)/.test(message.text()))
        this.complaints.push(message.text());
    });
    page.on("request", (request) => {
      if (
        new URL(request.url()).origin !== new URL(page.url(), url).origin &&
        !request.isNavigationRequest()
      )
        this.complaints.push(request.url());
    });
  }

  /** Opens a page by way of an empty one, so that nothing of the last page is still shown. */
  async go(path: string, parameters: Record<string, string> = {}): Promise<void> {
    await this.page.goto(`${this.#url}/#/nowhere`);
    await this.sees("There is no such page");
    await this.page.goto(`${this.#url}/#/${path}?${new URLSearchParams(parameters).toString()}`);
  }

  /** The open dialog, or else the page. */
  get front(): Locator {
    return this.page.locator("main, dialog").last();
  }

  async sees(text: string | RegExp): Promise<void> {
    await expect.poll(() => this.page.innerText("body"), { interval: 20 }).toMatch(text);
  }

  async press(name: string): Promise<void> {
    await this.front.getByRole("button", { name, exact: true }).click();
  }

  async fill(label: string, text: string): Promise<void> {
    await this.front.getByLabel(label, { exact: true }).fill(text);
  }

  /** The texts of a table's cells, without its heading. */
  async cells(table: string): Promise<string[][]> {
    const rows = await this.page
      .locator(`:is(table, [role=table])[aria-label="${table}"] :is(tr, [role=row])`)
      .allInnerTexts();
    return rows.slice(1).map((row) => row.trim().split(/[\t\n]+/));
  }

  /** The listed records, as the lines of a saved file. */
  async saved(): Promise<{ partition: number; offset: string; key: unknown; value: unknown }[]> {
    await this.press("Save");
    const [download] = await Promise.all([this.page.waitForEvent("download"), this.press("Save")]);
    const lines = readFileSync(await download.path(), "utf8")
      .trimEnd()
      .split("\n");
    return lines.map((line) => JSON.parse(line));
  }

  /** What axe finds, by all of its default rules and that of WCAG 2.2. */
  async violations(): Promise<string[]> {
    if (await this.page.evaluate("globalThis.axe === undefined"))
      await this.page.evaluate(readFileSync(AXE, "utf8"));
    return await this.page.evaluate(`axe
      .run({ resultTypes: ["violations"], preload: false, rules: { "target-size": { enabled: true } } })
      .then(({ violations }) => violations.map(({ id, nodes }) => id + ": " + nodes[0].html))`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.page.close();
    expect(this.complaints).toEqual([]);
  }
}
