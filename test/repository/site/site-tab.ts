import type { Browser, Page } from "playwright-core";
import { expect } from "vitest";

export const DESKTOP = { width: 1_440, height: 900 };
export const PHONE = { width: 360, height: 740 };

/** A browser tab with the site. It notes errors, warnings and requests to other hosts. */
export class SiteTab implements AsyncDisposable {
  readonly page: Page;
  readonly #url: string;
  readonly #complaints: string[] = [];

  static async open(browser: Browser, url: string, viewport = DESKTOP): Promise<SiteTab> {
    return new SiteTab(await browser.newPage({ viewport, reducedMotion: "reduce" }), url);
  }

  private constructor(page: Page, url: string) {
    this.page = page;
    this.#url = url;
    page.setDefaultTimeout(120_000);
    const complain = (text: string) => this.#complaints.push(`${page.url()}: ${text}`);
    page.on("pageerror", (error) => complain(String(error.stack)));
    page.on("console", (message) => {
      if (/error|warning/.test(message.type()))
        complain(`${message.text()} ${message.location().url}`);
    });
    page.on("request", (request) => {
      if (!request.url().startsWith(url)) complain(`loads ${request.url()}`);
    });
  }

  /** Loads a page, and waits until its scripts have taken it over and drawn its diagrams. */
  async go(path: string): Promise<void> {
    await this.page.goto(new URL(path, this.#url).href);
    await this.page.waitForFunction(
      () =>
        "__vue_app__" in document.querySelector("#app")! &&
        document.querySelector(".diagram:not([data-theme])") === null,
    );
  }

  /** Opens the search, and returns the addresses of the results, relative to the site. */
  async search(words: string): Promise<string[]> {
    await this.page.getByRole("button", { name: "Search" }).click();
    const field = this.page.locator("#localsearch-input");
    const results = this.page.locator(".VPLocalSearchBox a.result");
    await field.fill("");
    await expect.poll(() => results.count()).toBe(0);
    await field.fill(words);
    await results.first().waitFor();
    const links = await results.evaluateAll((all: HTMLAnchorElement[]) => all.map((a) => a.href));
    return links.map((link) => link.slice(this.#url.length));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.page.close();
    expect(this.#complaints).toEqual([]);
  }
}
